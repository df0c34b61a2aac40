// Sequences in the library for Node.js.
// libraries_test.py runs this with an empty node in TICKETD_NODES.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { Client, errors } from "../../../clients/node/index.js";
import { throwaway } from "../../../clients/node/testing.js";
import { proxy, serve, until } from "./servers.mjs";

const client = new Client({ timeoutSeconds: 60 });
const from = (first, length) => Array.from({ length }, (_, n) => BigInt(first + n));

/** Returns a sequence whose last id is `last`, and the proxy that its requests pass. */
async function after(t, last, options) {
  await fetch(new URL(`/seq/${encodeURIComponent(t.name)}`, process.env.TICKETD_NODES),
              { method: "PUT", body: `${last}` });
  const link = await proxy(t);
  return [link.client.sequence(t.name, options), link];
}

async function oneByOne(ids, count) {
  const taken = [];
  while (taken.length < count) taken.push(await ids.next());
  return taken;
}

test("a new sequence begins at one", async () => {
  assert.equal(await client.sequence("a/b").next(), 1n);
  assert.deepEqual([...await client.sequence("b").take(500)], from(1, 500));
  assert.equal(await client.sequence("c", { cache: 100, highest: 0 }).next(), 1n);
});

test("the replacement of zero avoids the ids of others", async (t) => {
  const [link, taken] = [await proxy(t), []];
  link.beforeReply = async () => taken.push(await client.sequence(t.name).next());
  assert.deepEqual([...await link.client.sequence(t.name).take(3)], from(6, 3));
  assert.deepEqual(taken, [3n, 5n, 9n]);
});

test("callers share only a request that was not sent yet", async (t) => {
  const [ids, link] = await after(t, 10);
  let later;
  link.beforeReply = () => { later ??= [1, 3, 2].map((count) => ids.take(count)); };
  assert.deepEqual(await Promise.all([ids.next(), ids.next()]), [11n, 12n]);
  assert.deepEqual((await Promise.all(later)).flatMap((range) => [...range]), from(13, 6));
  assert.deepEqual(link.queries, ["count=2", "count=6&highest=12"]);
});

test("a shared request stays within the limit of the server", async (t) => {
  const [ids, link] = await after(t, 0);
  const ranges = await Promise.all([999_999, 1, 1, 1_000_000].map((count) => ids.take(count)));
  assert.deepEqual(ranges.map((range) => range.last), [...from(999_999, 3), 2_000_001n]);
  assert.equal(link.queries.length, 3);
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

test("concurrent callers get ascending ids once", async (t) => {
  for (const cache of [0, 1, 50]) {
    const ids = client.sequence(t.name, { cache });
    let largest = 0n;
    const lists = await Promise.all(from(0, 16).map(async (_, caller) => {
      const taken = [];
      while (taken.length < 100) {
        const before = largest;
        const range = await ids.take(1 + (caller + taken.length) % 4);
        assert.ok(range.first > before);
        if (range.last > largest) largest = range.last;
        taken.push(...range);
      }
      return taken;
    }));
    assert.equal(new Set(lists.flat()).size, lists.flat().length);
  }
});

test("a cache fetches ahead and outlasts an outage", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  const [ids, link] = await after(t, 10, { cache: 10 });
  assert.deepEqual(await oneByOne(ids, 6), from(11, 6));
  await until(() => link.queries.length === 2);
  link.isCut = true;
  assert.deepEqual(await oneByOne(ids, 12), from(17, 12));
  await until(() => warn.mock.calls.length > 0);
  await Promise.all([50, 60].map((count) => assert.rejects(ids.take(count), errors.Unavailable)));
  assert.deepEqual(await oneByOne(ids, 3), from(29, 3));
  await assert.rejects(ids.next(), errors.Unavailable);
  link.isCut = false;
  assert.deepEqual(await oneByOne(ids, 6), from(32, 6));
  await until(() => link.queries.length === 4);
});

test("a take beyond the cache drops all older ids", async (t) => {
  const [ids, link] = await after(t, 10, { cache: 10 });
  await oneByOne(ids, 6);
  await until(() => link.queries.length === 2);
  assert.equal((await ids.take(1_000_000)).first, 32n);
  assert.equal(await ids.next(), 1_000_032n);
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

test("ids stay exact, and none is above the maximum", async (t) => {
  for (const [max, cache] of [[2n ** 53n + 1n, 0], [2n ** 63n - 1n, 100], [2n ** 64n - 1n, 0]]) {
    const [ids] = await after(t, max - 3n, { max, cache });
    assert.deepEqual([...await ids.take(2), await ids.next()], [max - 2n, max - 1n, max]);
    await assert.rejects(ids.next(), errors.SequenceUsedUp);
  }
  await assert.rejects(client.sequence("narrow", { max: 5 }).take(6), /above your max of 5/);
});

test("wrong arguments take nothing", async (t) => {
  for (const wrong of [{ cache: true }, { cache: 1_000_001 }, { cash: 1 }, { highest: 2 ** 53 },
                       { highest: "" }, { highest: -1 }, { max: 0 }]) {
    assert.throws(() => client.sequence("a", wrong), RegExp(Object.keys(wrong)[0]));
  }
  assert.throws(() => client.sequence(), TypeError);
  const [ids, link] = await after(t, 10);
  for (const count of [-1, 1.5, undefined, 1_000_001]) {
    await assert.rejects(ids.take(count), /count/);
  }
  await assert.rejects(ids.next(5), TypeError);
  assert.deepEqual([[...await ids.take(0)], link.queries], [[], []]);
});

test("a throwaway node shares no ids with the cluster", async (t) => {
  const [ids] = await after(t, 10, { cache: 100 });
  await ids.next();
  const node = await throwaway();
  assert.equal(await ids.next().finally(() => node.stop()), 1n);
  assert.equal(await ids.next(), 12n);
});

test("each reply is checked, and no request has a key", async (t) => {
  const replies = [{}, { first: "5", count: 1 }, { first: 5, count: 2 }, { first: "7", count: 2 }];
  const nodes = await serve(t, (request, response) => {
    assert.equal(request.headers["idempotency-key"], undefined);
    response.end(JSON.stringify(replies.shift() ?? { first: "8", count: 1 }));
  });
  const ids = new Client({ nodes }).sequence("a");
  assert.deepEqual([...await ids.take(2)], [7n, 8n]);
  await assert.rejects(ids.next(), errors.SequenceBehind);
  await assert.rejects(ids.next(), /which has 8.*ticketd upgrade/);
});

test("ids come from the next node after one has refused", async (t) => {
  for (const [status, name] of [[401, "wrong-token"], [403, "forbidden"], [507, "no-space"]]) {
    let refusals = 0;
    const refusing = await serve(t, ({ url }, reply) => {
      if (url.startsWith("/seq/")) refusals++;
      reply.writeHead(status).end(JSON.stringify({ name }));
    });
    const nodes = [refusing, process.env.TICKETD_NODES];
    const ids = new Client({ nodes, timeoutSeconds: 60, retrySeconds: 0 }).sequence(name);
    assert.deepEqual([await ids.next(), await ids.next(), refusals], [1n, 2n, 1]);
  }
});

test("a follower that redirects is skipped", async (t) => {
  const Location = await serve(t, () => assert.fail("the redirect was followed"));
  for (const [index, status] of [301, 307, 308].entries()) {
    const follower = await serve(t, (_, reply) => reply.writeHead(status, { Location }).end());
    const both = new Client({ nodes: [follower, process.env.TICKETD_NODES], timeoutSeconds: 60 });
    assert.equal(await both.sequence(t.name).next(), BigInt(index + 1));
  }
});
