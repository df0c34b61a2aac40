// What only the library for Node.js does.
// libraries_test.py runs this with an empty node in TICKETD_NODES.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import http from "node:http";
import net from "node:net";
import { test } from "node:test";
import { inspect } from "node:util";
import { Client, errors } from "../../../clients/node/index.js";
import { throwaway } from "../../../clients/node/testing.js";
import { serve } from "./servers.mjs";

const client = new Client({ timeoutSeconds: 60 });
const format = "{period}-{number}";
const x = { period: "x" };
const takesOf = (references) => [...references].map((reference) => ({ reference, ...x }));
const numbered = (prefix, length) => Array.from({ length }, (_, n) => `${prefix}${n + 1}`);

async function textsOf(register) {
  const texts = [];
  for await (const { text } of register) texts.push(text);
  return texts;
}

test("lookups find issued and void documents", async (t) => {
  const series = client.series(t.name, { format });
  const taken = await series.take("a/../b", { date: "2020-01-02", fingerprint: "é +", ...x });
  assert.deepEqual(taken, { text: "x-1", number: "1", state: "issued", reference: "a/../b", ...x,
                            date: "2020-01-02", fingerprint: "é +", time: taken.time });
  assert.deepEqual(await series.lookup("a/../b"), taken);
  const voided = await series.void("a/../b", "why", { fingerprint: "é +" });
  assert.deepEqual(voided, { ...taken, state: "void", reason: "why", voidTime: voided.voidTime });
  assert.deepEqual(await series.lookup("a/../b"), voided);
  assert.deepEqual(await series.lookupNumber("x-1"), voided);
  assert.equal(await series.lookup("b"), null);
  assert.equal(await series.lookupNumber("x-2"), null);
  await assert.rejects(client.series("undeclared").take("a"), errors.NoSeries);
});

test("the register and the periods span pages", async (t) => {
  const series = client.series(t.name, { format });
  assert.deepEqual(await series.takeMany(takesOf(numbered("r", 2001))), numbered("x-", 2001));
  await series.take("last", { period: "y" });
  assert.deepEqual(await textsOf(series.register()), [...numbered("x-", 2001), "y-1"]);
  assert.deepEqual(await textsOf(series.register({ after: 2000, ...x })), ["x-2001"]);
  await series.takeMany(numbered("p", 1000).map((period) => ({ reference: period, period })));
  assert.equal((await series.periods()).size, 1002);
});

test("counters beyond 2^53 stay exact", async (t) => {
  const start = 2n ** 63n - 2n;
  const series = client.series(t.name, { start });
  assert.equal((await series.take("a")).number, `${start}`);
  await series.take("b");
  assert.deepEqual(await textsOf(series.register({ after: start })), [`${start + 1n}`]);
  assert.deepEqual(await series.periods(), new Map([["", `${start + 1n}`]]));
  assert.throws(() => client.series(t.name, { start: Number(start) }), TypeError);
});

test("refused batches and wrong arguments take nothing", async (t) => {
  const series = client.series(t.name, { format });
  await series.void("b", "why");
  await assert.rejects(series.takeMany(takesOf("ab")),
                       { name: "Void", code: "void", status: 410, retry: false });
  for (const options of [{ date: new Date() }, new Date(), "2020-01-02", { fingerPrint: "f" },
                         { fingerprint: Buffer.from("f") }]) {
    await assert.rejects(series.take("a", options), TypeError);
  }
  await assert.rejects(series.take(undefined, x), TypeError);
  await assert.rejects(series.takeMany([{ reference: "a", date: new Date() }]), /time zone/);
  await assert.rejects(series.take("a", { signal: AbortSignal.abort(), ...x }), /abort/);
  assert.equal((await series.take("c", x)).text, "x-1");
});

test("the function for highest is asked again after a failure, and may give null", async (t) => {
  const stored = [undefined, "7", null];
  const series = client.series(t.name, { start: 1, highest: async () => stored.shift() });
  await assert.rejects(series.take("a"), /highest gave undefined/);
  await assert.rejects(series.take("a"), errors.RegisterBehind);
  assert.equal((await series.take("a")).text, "1");
});

test("an old number does not hide the result of the function for highest", async (t) => {
  const { mock } = t.mock.method(http, "request");
  let series = client.series(t.name, { format });
  async function highest() {
    await series.take("a", x);
    return /highest=(.*)/.exec(mock.calls.at(-1).result.path)[1];
  }
  await series.takeMany(takesOf("abcdefghij"));
  series = client.series(t.name, { highest: async () => "x-5" });
  await series.take("a", x);
  assert.equal(await highest(), "x-5");
  await series.take("j", x);
  assert.equal(await highest(), "x-10");
});

test("a tracing library can add a header to each request", async (t) => {
  const { request } = http;
  t.mock.method(http, "request", (options) =>
    request({ ...options, headers: { ...options.headers, traceparent: "1" } }));
  assert.equal((await client.series(t.name, { format }).take("a", x)).text, "x-1");
});

test("takes reuse a connection, and leave no listener on their signal", async (t) => {
  const { mock } = t.mock.method(net.Socket.prototype, "connect");
  const { signal } = new AbortController();
  const series = new Client({ timeoutSeconds: 60 }).series(t.name, { format });
  for (const reference of numbered("r", 20)) await series.take(reference, { signal, ...x });
  assert.equal(mock.calls.length, 1);
  assert.deepEqual(getEventListeners(signal, "abort"), []);
});

test("a signal ends a request that is on its way", async (t) => {
  const controller = new AbortController();
  const nodes = await serve(t, () => controller.abort(new RangeError()));
  const series = new Client({ nodes, timeoutSeconds: 1000 }).series("a");
  await assert.rejects(series.take("b", { signal: controller.signal }), RangeError);
});

test("a printed client does not show its token", () => {
  assert.doesNotMatch(inspect(new Client({ token: "secret" }), { depth: null }), /secret/);
});

// This test is the last, because no client works after a node has failed to start.
test("throwaway nodes replace the cluster, and stop in any order", async (t) => {
  const series = client.series(t.name, { start: 1 });
  const before = { ...process.env };
  await series.take("a");
  const [first, early] = await Promise.all([throwaway(), series.take("b")]);
  assert.equal(early.text, "1");
  const second = await throwaway();
  await first.stop();
  await first.stop();
  assert.equal(process.env.TICKETD_NODES, second.url);
  assert.equal((await series.take("c")).text, "1");
  await second.stop();
  assert.deepEqual({ ...process.env }, before);
  assert.equal((await series.take("d")).text, "2");
  await assert.rejects(throwaway({ program: "/missing" }), /did not start.*\/missing/s);
  await assert.rejects(series.take("e"), /did not start/);
});
