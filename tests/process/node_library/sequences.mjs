// What only the sequences of Node.js do.
// libraries_test.py runs this with an empty node in TICKETD_NODES.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { Client, Timestamps, errors } from "../../../clients/node/index.js";
import { throwaway } from "../../../clients/node/testing.js";
import { proxy, until } from "./servers.mjs";

const client = new Client({ timeoutSeconds: 60 });
const from = (first, length) => Array.from({ length }, (_, n) => BigInt(first + n));

/** Returns a sequence whose last id is `last`, and the proxy that its requests pass. */
async function after(t, last, options) {
  await fetch(new URL(`/seq/${encodeURIComponent(t.name)}`, process.env.TICKETD_NODES),
              { method: "PUT", body: `${last}` });
  const link = await proxy(t);
  return [link.client.sequence(t.name, options), link];
}

test("callers of one tick share a request", async (t) => {
  const [ids, link] = await after(t, 10);
  let later;
  link.beforeReply = () => { later ??= [1, 3, 2].map((count) => ids.take(count)); };
  assert.deepEqual(await Promise.all([ids.next(), ids.next()]), [11n, 12n]);
  assert.deepEqual((await Promise.all(later)).flatMap((range) => [...range]), from(13, 6));
  assert.deepEqual(link.queries, ["count=2", "count=6&highest=12"]);
});

test("an aborted caller leaves a gap and strands nobody", async (t) => {
  const [ids, link] = await after(t, 10);
  const [early, late, never] = [1, 2, 3].map(() => new AbortController());
  link.beforeReply = () => late.abort("late");
  const outcomes = Promise.allSettled(
    [early, late, never].map(({ signal }) => ids.next({ signal })));
  early.abort("early");
  assert.deepEqual((await outcomes).map((it) => it.value ?? it.reason), ["early", "late", 12n]);
  await assert.rejects(ids.take(2, { signal: AbortSignal.abort() }), { name: "AbortError" });
  assert.equal(await ids.next(), 13n);
  assert.deepEqual(getEventListeners(never.signal, "abort"), []);
});

test("the application is asked until it has named its highest id", async (t) => {
  const answers = [undefined, 2 ** 53, "11"];
  const [ids, link] = await after(t, 10, { highest: async () => answers.shift() });
  const named = RegExp(`SequenceBehind: .*'${t.name}', and your highest is 11`);
  for (const error of [TypeError, TypeError, errors.SequenceBehind, named]) {
    await assert.rejects(ids.next(), error);
  }
  await after(t, 11);
  assert.deepEqual([...await ids.take(3), await ids.next()], from(12, 4));
  assert.deepEqual(link.queries.slice(2), ["count=3&highest=11", "count=1&highest=14"]);
});

test("a function for highest that hangs is named in a warning, and still counts", async (t) => {
  const { mock } = t.mock.method(console, "warn", () => {});
  const warned = (name) => mock.calls.some((it) => it.arguments[0].includes(`of '${name}'`));
  const hanging = (name) => () => until(() => warned(name)).then(() => "7");
  await client.sequence("prompt", { highest: () => null }).next();
  const ids = client.sequence("slow ids", { highest: hanging("slow ids") });
  const series = client.series("slow series", { start: 1, highest: hanging("slow series") });
  await Promise.all([assert.rejects(ids.next(), errors.SequenceBehind),
                     assert.rejects(series.take("a"), errors.RegisterBehind)]);
  assert.ok(!warned("prompt"));
});

test("wrong arguments take nothing", async (t) => {
  for (const wrong of [{ cache: true }, { cash: 1 }, { highest: 2 ** 53 }, { highest: "" }]) {
    assert.throws(() => client.sequence("a", wrong), RegExp(Object.keys(wrong)[0]));
  }
  assert.throws(() => client.sequence(), TypeError);
  const [ids, link] = await after(t, 10);
  for (const count of [1.5, undefined]) {
    await assert.rejects(ids.take(count), /count/);
  }
  await assert.rejects(ids.next(5), TypeError);
  assert.deepEqual([[...await ids.take(0)], link.queries], [[], []]);
});

test("timestamps are bigints, and have only the option highest", async (t) => {
  for (const wrong of ["name", "cache", "max"]) {
    assert.throws(() => client.timestamps({ [wrong]: 1 }), RegExp(wrong));
  }
  const link = await proxy(t);
  const timestamps = link.client.timestamps({ highest: async () => 5 });
  assert.ok(timestamps instanceof Timestamps && !("name" in timestamps));
  const [first, range] = await Promise.all([timestamps.next(), timestamps.take(2)]);
  assert.deepEqual([[...range], link.queries], [[first + 1n, first + 2n], ["count=3&highest=5"]]);
});

test("a throwaway node shares no ids with the cluster", async (t) => {
  const [ids] = await after(t, 10, { cache: 100 });
  await ids.next();
  const node = await throwaway();
  assert.equal(await ids.next().finally(() => node.stop()), 1n);
  assert.equal(await ids.next(), 12n);
});
