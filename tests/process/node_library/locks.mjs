// What only the locks of Node.js do.
// libraries_test.py runs this with an empty node in TICKETD_NODES.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { setImmediate as endOfTurn } from "node:timers/promises";
import { Client, errors } from "../../../clients/node/index.js";
import { proxy, serve, until } from "./servers.mjs";

const client = new Client({ timeoutSeconds: 60 });
const waiting = (name) => client.lock(name, { waitSeconds: 0 })
  .catch((error) => error.details.lock.waiting);

test("a release aborts lost, and then frees the lock once", async (t) => {
  const [link, wait] = [await proxy(t), new AbortController()];
  const options = { ttlSeconds: 600, text: "é &", signal: wait.signal };
  const lock = await link.client.lock("a/b", options);
  assert.deepEqual(getEventListeners(wait.signal, "abort"), []);
  wait.abort();
  const { number, text } = await client.holder("a/b");
  assert.deepEqual([number, text, lock.lost.aborted], [lock.number, "é &", false]);
  const released = [lock.release(), lock.release()];
  assert.ok(lock.lost.reason instanceof errors.LockLost);
  await Promise.all(released);
  assert.deepEqual([await client.holder("a/b"), link.queries.length], [null, 3]);
});

test("the clock decides a loss while no timer can run", async (t) => {
  t.mock.method(console, "warn", () => {});
  const lock = await client.lock(t.name, { ttlSeconds: 600 });
  t.after(() => lock.release());
  const later = performance.now() + 400_000;
  const now = t.mock.method(performance, "now", () => later);
  assert.ok(lock.lost.aborted);
  now.mock.restore();
  assert.equal((await client.holder(t.name)).number, lock.number); // the work may still be ending
});

test("an aborted wait leaves the queue", async (t) => {
  const [lock, wait] = [await client.lock(t.name), new AbortController()];
  t.after(() => lock.release());
  const second = client.lock(t.name, { signal: wait.signal });
  await until(() => waiting(t.name));
  wait.abort(new Error("enough"));
  await assert.rejects(second, /enough/);
  assert.equal(await waiting(t.name), 0);
});

test("an aborted take gives the lock back", async (t) => {
  const [link, wait] = [await proxy(t), new AbortController()];
  link.beforeReply = () => wait.abort();
  await assert.rejects(link.client.lock(t.name, { signal: wait.signal }), { name: "AbortError" });
  assert.equal(await client.holder(t.name), null);
});

test("an abort does not wait until each silent node was asked", async (t) => {
  const wait = new AbortController();
  let requests = 0;
  const url = await serve(t, (request, response) => {
    wait.abort();
    if (++requests === 4) response.end('{"held":false}');
  });
  const silent = new Client({ nodes: [url, url, url], timeoutSeconds: 1 });
  await assert.rejects(silent.lock("a", { signal: wait.signal }), { name: "AbortError" });
  assert.ok(requests < 4);
  await until(() => requests === 4);
});

const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test("a holder keeps its lock if it blocks for a quarter of its time to live", async (t) => {
  const lock = await client.lock(t.name, { ttlSeconds: 12 });
  t.after(() => lock.release());
  for (let piece = 0; piece < 5; piece++) {
    block(3000);
    await endOfTurn();
    assert.ok(!lock.lost.aborted, `lost after piece ${piece}`);
  }
});

test("a blocked event loop does not make a new connection time out", async (t) => {
  let hasEnded = false;
  const asked = new Client({ timeoutSeconds: 1, retrySeconds: 0 }).holder(t.name)
    .catch((error) => error).finally(() => { hasEnded = true; });
  for (; !hasEnded; await endOfTurn()) block(1100);
  assert.equal(await asked, null);
});

test("a signal ends a watch", async (t) => {
  const watch = new AbortController();
  const holders = client.watch(t.name, { signal: watch.signal });
  assert.equal((await holders.next()).value, null);
  setImmediate(() => watch.abort());
  await assert.rejects(holders.next(), { name: "AbortError" });
});

test("wrong arguments are refused at once", async () => {
  for (const wrong of [{ ttl: 10 }, { ttlSeconds: 0.5 }, { ttlSeconds: 3e6 }, { ttlSeconds: NaN },
                       { waitSeconds: -1 }, { waitSeconds: true }, { text: {} },
                       { text: "x".repeat(256) }]) {
    await assert.rejects(client.lock("a", wrong), RegExp(Object.keys(wrong)[0]));
  }
  await assert.rejects(client.lock(), TypeError);
  await assert.rejects(client.watch("x".repeat(256)).next(), errors.InvalidRequest);
});
