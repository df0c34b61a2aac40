// The callers of bench/libraries in Node.js. library_programs.py describes input and output.
import { randomUUID } from "node:crypto";
import http from "node:http";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { Client } from "../clients/node/index.js";
import { Supply } from "../clients/node/supply.js";

const POOL_SIZE = 16;
const CACHE_SIZE = 10_000;
const TIMEOUT_MS = 3000;
const CALLS_BEFORE_KILL = 50;

/** Returns a function that takes an id from one node with node:http, and keeps its connections. */
function rawClient(node) {
  const url = new URL(`${node}/seq/ordered`);
  const agent = new http.Agent({ keepAlive: true });
  return () => new Promise((resolve, reject) => {
    const request = http.request(url, { method: "POST", agent, timeout: TIMEOUT_MS }, (response) => {
      let text = "";
      response.on("data", (chunk) => { text += chunk; }).on("error", reject).on("end", () => {
        if (response.statusCode === 200) resolve(BigInt(text));
        else reject(new Error(text));
      });
    });
    request.on("timeout", () => request.destroy()).on("error", reject).end();
  });
}

/** Returns the numbers of the calls. The last call begins after `isOver` is true. */
async function repeat(call, isOver) {
  const numbers = [];
  for (let isLast = false; !isLast;) {
    isLast = isOver();
    numbers.push(Number(await call()));
  }
  return numbers;
}

async function lastOf(call, repeats) {
  let last = 0n;
  for (let count = 0; count < repeats; count++) {
    let number = call();
    if (typeof number !== "bigint") number = await number; // a UUID must not pay for an await
    if (number < last) throw new Error(`${number} came after ${last}`);
    last = number;
  }
  return last;
}

async function measure(call, callers, repeats, seconds) {
  const began = performance.now();
  const repeated = repeats > 1 ? () => lastOf(call, repeats) : call;
  const numbers = await Promise.all(Array.from({ length: callers }, () =>
    repeat(repeated, () => performance.now() >= began + seconds * 1000)));
  return [(performance.now() - began) / 1000, numbers];
}

async function failover(nodes) {
  const ids = new Client({ nodes }).sequence("ordered");
  const raw = nodes.map(rawClient);
  let node = 0;
  let hasMoved = false;
  async function rawNext() {
    for (; ; node = (node + 1) % raw.length) {
      const number = await raw[node]().catch(() => null);
      if (number === null) continue;
      hasMoved ||= node !== 0;
      return number;
    }
  }

  const both = [() => ids.next(), rawNext];
  await Promise.all(both.map((call) => lastOf(call, CALLS_BEFORE_KILL)));
  console.log('"ready"');
  const longest = [0, 0];
  const numbers = await Promise.all(both.map((call, index) => repeat(async () => {
    const began = performance.now();
    const number = await call();
    longest[index] = Math.max(longest[index], (performance.now() - began) / 1000);
    return number;
  }, () => hasMoved)));
  return [longest, numbers];
}

const { Pool } = createRequire(import.meta.url)("pg");
const pool = new Pool({ max: POOL_SIZE, idleTimeoutMillis: 0, allowExitOnIdle: true });
const firstOf = async (query) => BigInt((await pool.query(query)).rows[0].nextval);
const merged = new Supply((count) => firstOf({
  name: "many", text: "SELECT nextval('ids') FROM generate_series(1, $1)", values: [count],
}), 0);

const client = new Client();
const ordered = client.sequence("ordered");
const cached = client.sequence("cached", { cache: CACHE_SIZE });
const timestamps = client.timestamps();
const atFollower = new Client({ nodes: process.env.FOLLOWER }).timestamps();
const calls = {
  ordered: () => ordered.next(),
  raw: rawClient(process.env.TICKETD_NODES),
  timestamp: () => timestamps.next(),
  follower_timestamp: () => atFollower.next(),
  cached: () => cached.next(),
  uuid() {
    randomUUID();
    return 0n;
  },
  async lock() {
    const lock = await client.lock("contended");
    await lock.release();
    return lock.number;
  },
  nextval: () => firstOf({ name: "one", text: "SELECT nextval('ids')" }),
  shared_nextval: () => merged.join(1),
};

console.log(JSON.stringify([`Node.js ${parseInt(process.versions.node, 10)}`, Object.keys(calls)]));
for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...words] = line.split(" ");
  console.log(JSON.stringify(command === "failover" ? await failover(words[0].split(","))
    : await measure(calls[command], ...words.map(Number))));
}
