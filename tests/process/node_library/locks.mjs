// What only the Node.js library does with locks, and with the slots that limit its requests.
// libraries_test.py runs this with an empty node in TICKETD_NODES.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import dns from "node:dns";
import { getEventListeners, once } from "node:events";
import net from "node:net";
import { test } from "node:test";
import { setImmediate as endOfTurn } from "node:timers/promises";
import { promisify } from "node:util";
import { Client, errors } from "../../../clients/node/index.js";
import { proxy, serve, until } from "./servers.mjs";

const client = new Client({ timeoutSeconds: 60 });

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

test("await using frees the lock before its block ends, even after an error", async (t) => {
  const link = await proxy(t);
  const releases = () => link.queries.filter((query) => !query.includes("ttl_ms")).length;
  const hold = async (work) => {
    await using lock = await link.client.lock(t.name, { ttlSeconds: 600, waitSeconds: 0 });
    await work(lock);
    return lock;
  };
  const { lost } = await hold((lock) => assert.ok(!lock.lost.aborted));
  assert.deepEqual([lost.aborted, releases()], [true, 1]);
  await assert.rejects(hold(() => Promise.reject(new RangeError())), RangeError);
  assert.equal(releases(), 2);
  await hold((lock) => lock.release());
  assert.deepEqual([await client.holder(t.name), releases()], [null, 3]);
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

test("an open poll does not keep the process alive", async (t) => {
  // Prints a line if a poll ends without a response, as it does after its timeout.
  const program = `
    const { prototype } = require("node:http").ClientRequest, { destroy } = prototype;
    prototype.destroy = function () {
      if (this.method === "POST") console.log("cut off");
      return destroy.call(this);
    };
    const [library, nodes, ms] = process.argv.slice(1);
    new (require(library).Client)({ nodes }).lock("exit", { signal: AbortSignal.timeout(+ms) })
      .then((lock) => lock.release().then(() => "released"), (error) => error.name)
      .then(console.log);`;
  const library = new URL("../../../clients/node", import.meta.url).pathname;
  const run = async (nodes, ms) => (await promisify(execFile)(
    process.execPath, ["-e", program, library, nodes, ms], { timeout: 60_000 })).stdout;
  // Silent only on its first connection, so that the release does not wait for it too.
  const besideSilent = async (scheme) => {
    let count = 0;
    const silent = net.createServer((socket) => (count++ ? socket.destroy() : socket.resume()));
    t.after(() => silent.close());
    await once(silent.listen(0, "127.0.0.1"), "listening");
    return run(`${scheme}://127.0.0.1:${silent.address().port},${process.env.TICKETD_NODES}`, 60_000);
  };
  const forgetful = await serve(t, ({ method }, response) => {
    if (method === "DELETE") response.end('{"held":false}');
  });
  const outputs = await Promise.all([run(forgetful, 2000), ...["http", "https"].map(besideSilent)]);
  assert.deepEqual(outputs, ["TimeoutError\n", "released\n", "released\n"]);
});

test("aborted calls leave the queue at once, with one listener, and lose no slot", async (t) => {
  const [open, names, queued] = [[], [], new AbortController()];
  const nodes = await serve(t, ({ url }, response) => {
    names.push(url.slice("/lock/".length, -1));
    open.push(() => response.writeHead(404).end('{"name":"lock-free"}'));
  });
  const crowded = new Client({ nodes, timeoutSeconds: 60 });
  const ask = (count, name, options) =>
    Array.from({ length: count }, () => crowded.holder(name, options));
  const first = ask(64, "first");
  const aborted = ask(8000, "aborted", { signal: queued.signal });
  const last = ask(64, "last");
  await until(() => open.length === 64);
  assert.equal(getEventListeners(queued.signal, "abort").length, 1);
  queued.abort();
  for (const { reason } of await Promise.allSettled(aborted)) {
    assert.equal(reason, queued.signal.reason);
  }
  for (const calls of [first, last]) {
    await until(() => open.length === 64);
    for (const answer of open.splice(0)) answer();
    await Promise.all(calls);
  }
  assert.deepEqual(names, [...Array(64).fill("first"), ...Array(64).fill("last")]);
});

test("a call that is aborted just when it gets a slot passes it on", async (t) => {
  let lookups = 0;
  const nodes = await serve(t, ({ url }, response) => {
    if (!url.includes("answered")) return;
    lookups++;
    response.writeHead(404).end('{"name":"lock-free"}');
  });
  const crowded = new Client({ nodes, timeoutSeconds: 600 });
  const begin = () => {
    const call = new AbortController();
    const asked = crowded.holder("silent", { signal: call.signal });
    return { abort: () => call.abort(), ended: assert.rejects(asked, { name: "AbortError" }) };
  };
  const others = Array.from({ length: 63 }, begin);
  t.after(() => others.forEach((each) => each.abort()));
  // The last slot changes hands a few microtasks after the first abort. The second one tries each.
  for (let microtasks = 0; microtasks < 50; microtasks++) {
    const [sending, queued] = [begin(), begin()];
    await endOfTurn();
    sending.abort();
    for (let passed = 0; passed < microtasks; passed++) await null;
    queued.abort();
    await Promise.all([sending.ended, queued.ended]);
    const next = crowded.holder("answered");
    await until(() => lookups > microtasks);
    assert.equal(await next, null);
  }
});

test("an early abort keeps the node, but aborts without any answer between leave it", async (t) => {
  let [call, now] = [null, performance.now()];
  t.mock.method(performance, "now", () => (now += 0.001));
  const asked = [];
  const nodes = await Promise.all(["near", "far"].map((name) => serve(t, ({ url }, response) => {
    asked.push(name);
    now += 60;
    if (url.includes("aborted")) call.abort();
    else response.writeHead(404).end('{"name":"lock-free"}');
  })));
  const own = new Client({ nodes, timeoutSeconds: 60 });
  for (const name of ["aborted", "a", "aborted", "a", "aborted", "aborted", "a"]) {
    call = new AbortController();
    await own.holder(name, { signal: call.signal }).catch(() => {});
  }
  assert.deepEqual(asked, [...Array(6).fill("near"), "far"]);
});

test("a CA file without a certificate is refused", () => {
  for (const caFile of ["/dev/null", import.meta.filename]) {
    assert.throws(() => new Client({ nodes: "https://127.0.0.1:1", caFile }), /no certificate/);
  }
});

test("a connection that cannot be opened closes no other", async (t) => {
  const [sockets, open] = [new Set(), []];
  const nodes = await serve(t, ({ socket }, response) => {
    sockets.add(socket);
    open.push(() => response.writeHead(404).end('{"name":"lock-free"}'));
  });
  const named = new Client({ nodes: nodes.replace("127.0.0.1", "node.test"), retrySeconds: 0 });
  const lookups = [];
  t.mock.method(dns, "lookup", (_, { all }, done) => lookups.push((error) =>
    (all ? done(error, [{ address: "127.0.0.1", family: 4 }]) : done(error, "127.0.0.1", 4))));
  const answer = async (call) => {
    await until(() => open.length);
    open.pop()();
    await call;
  };
  const [served, failed] = [named.holder("a"), named.holder("a")];
  await until(() => lookups.length === 2);
  lookups[0](null);
  await answer(served);
  lookups[1](new Error("no such name"));
  await assert.rejects(failed, /no such name/);
  await answer(named.holder("a"));
  assert.deepEqual([sockets.size, lookups.length], [1, 2]);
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
  // More often than there are slots.
  for (let count = 0; count < 100; count++) await assert.rejects(client.lock("\ud83d"), URIError);
  await (await client.lock("after wrong names")).release();
  await assert.rejects(client.watch("x".repeat(256)).next(), errors.InvalidRequest);
});
