// Calls the Node.js library. support/drivers.py describes the input and the output.
import { once } from "node:events";
import { open } from "node:fs";
import { createInterface } from "node:readline";
import { inspect } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Client, errors } from "../../../clients/node/index.js";

const [objects, calls, storedNumbers] = [new Map(), new Map(), new Map()];
const form = (text) => Object.fromEntries(new URLSearchParams(text));
const numeric = (text) => text && +text;

/** Each command gets its object, its arguments with the call's signal, and the call's tag. */
const commands = {
  ping() {},
  client(_, { nodes, token, ca, retry, timeout }, tag) {
    const times = { retrySeconds: numeric(retry), timeoutSeconds: numeric(timeout) };
    objects.set(tag, new Client({ nodes: nodes?.split(","), token, caFile: ca, ...times }));
  },
  cancel: (_, { call }) => calls.get(call).abort(),
  fill(_, { fifo }) {
    for (let thread = 0; thread < 4; thread++) open(fifo, () => {});
  },
  threads: () => process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length,
  collect(_, { client }) {
    objects.delete(client);
    setFlagsFromString("--expose-gc");
    runInNewContext("gc")();
  },
  close: (client) => client.close(),
  sequence(client, { name, highest, cache, max }, tag) {
    objects.set(tag, client.sequence(name, { highest, cache: numeric(cache), max }));
  },
  timestamps(client, { highest }, tag) { objects.set(tag, client.timestamps({ highest })); },
  series(client, { name, stored, signal, ...options }, tag) {
    if (stored) options.highest = () => storedNumbers.get(objects.get(tag)) ?? null;
    objects.set(tag, client.series(name, options));
  },
  async lock(client, { name, ttl, wait, hold, ...options }, tag) {
    const times =
      { ttlSeconds: numeric(ttl), waitSeconds: numeric(wait), holdSeconds: numeric(hold) };
    objects.set(tag, await client.lock(name, { ...times, ...options }));
    return objects.get(tag).number;
  },
  async holder(client, { name }) {
    const it = await client.holder(name);
    if (!it) return "";
    return [it.number, it.owner, it.text, Math.floor(Date.parse(it.since) / 1000)].join("\n");
  },
  async watch(client, { name }) {
    for await (const holder of client.watch(name)) {
      console.error(holder ? `holder ${holder.number} ${holder.text}` : "free");
    }
  },
  async next(sequence, { times = 1, signal }) {
    const ids = [];
    while (ids.length < times) ids.push(await sequence.next({ signal }));
    return ids.join(" ");
  },
  range: (sequence, { count, signal }) =>
    sequence.take(+count, { signal }).then(({ first, last }) => `${first} ${last}`),
  create: (series, options) => series.create(options),
  take: async (series, { reference, ...options }) => (await series.take(reference, options)).text,
  batch: async (series, { documents, ...options }) =>
    (await series.takeMany(documents.split("\n").filter(Boolean).map(form), options)).join("\n"),
  void: async (series, { reference, reason, ...options }) =>
    (await series.void(reference, reason, options)).text,
  store(series, { number }) { storedNumbers.set(series, number); },
  held: (lock) => !lock.lost.aborted,
  async lost(lock) {
    if (!lock.lost.aborted) await once(lock.lost, "abort");
  },
  spin(lock) {
    console.error("spinning");
    let last = 0;
    for (let now = Date.now(); !lock.lost.aborted; now = Date.now()) last = now;
    return last / 1000;
  },
  release: (lock) => lock.release(),
};

function nameOf(error) {
  if (error instanceof errors.Refusal) return error.code ?? "";
  if (error instanceof errors.Unavailable) return "unavailable";
  if (error instanceof errors.Closed) return "closed";
  if (error instanceof TypeError || error instanceof RangeError || error.syscall) return "invalid";
  return error.name === "AbortError" ? "canceled" : error.name;
}

const describe = (error) => ({
  error: nameOf(error), status: error.status ?? 0, retry: error.retry, message: error.message,
  trace: inspect(error, { depth: null }), details: new URLSearchParams(error.details),
});

for await (const line of createInterface({ input: process.stdin })) {
  const [tag, target, command, text] = line.split(" ");
  const { task, ...given } = form(text);
  const { signal } = calls.set(tag, new AbortController()).get(tag);
  (async () => commands[command](objects.get(target), { ...given, signal }, tag))()
    .then((value = "") => ({ value }), describe)
    .then((fields) => console.log(`${tag} ${new URLSearchParams(fields)}`));
}
process.kill(process.pid); // exit() would wait for a blocked pool
