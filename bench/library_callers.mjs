// Does the same as library_callers.py.
import { randomUUID } from "node:crypto";
import http from "node:http";
import { createRequire } from "node:module";
import { Client } from "../clients/node/index.js";
import { Supply } from "../clients/node/supply.js";

const CALLERS = 64;
const POOL_SIZE = 16;
const CACHE_SIZE = 10_000;
const QUICK_CALLS = 1000;

const { Pool } = createRequire(import.meta.url)("pg");
const pool = new Pool({ max: POOL_SIZE, idleTimeoutMillis: 0 });
const firstOf = async (query) => BigInt((await pool.query(query)).rows[0].nextval);
const nextval = () => firstOf({ name: "one", text: "SELECT nextval('ids')" });
const merged = new Supply((count) => firstOf({
  name: "many", text: "SELECT nextval('ids') FROM generate_series(1, $1)", values: [count],
}), 0);

const client = new Client();
const ordered = client.sequence("ordered");
const cached = client.sequence("cached", { cache: CACHE_SIZE });
const agent = new http.Agent({ keepAlive: true });
const url = `${process.env.TICKETD_NODES}/seq/bare`;

function bare() {
  return new Promise((resolve, reject) => {
    http.request(url, { method: "POST", agent }, (response) => {
      let text = "";
      response.on("data", (chunk) => { text += chunk; }).on("end", () => resolve(BigInt(text)));
    }).on("error", reject).end();
  });
}

async function repeat(call, end, callers = 1) {
  let count = 0;
  await Promise.all(Array.from({ length: callers }, async () => {
    for (; !count || performance.now() < end; count++) await call();
  }));
  return count;
}

async function takeCachedIds() {
  for (let count = 0; count < QUICK_CALLS; count++) await cached.next();
}

function makeUuids() {
  for (let count = 0; count < QUICK_CALLS; count++) randomUUID();
}

const ways = {
  shared: (end) => repeat(() => ordered.next(), end, CALLERS),
  nextval: (end) => repeat(nextval, end, CALLERS),
  "shared nextval": (end) => repeat(() => merged.join(1), end, CALLERS),
  alone: (end) => repeat(() => ordered.next(), end),
  bare: (end) => repeat(bare, end),
  cached: async (end) => QUICK_CALLS * await repeat(takeCachedIds, end),
  uuid: async (end) => QUICK_CALLS * await repeat(makeUuids, end),
};

const [rounds, seconds] = process.argv.slice(2).map(Number);
for (let round = 0; round <= rounds; round++) {
  for (const [name, way] of Object.entries(ways)) {
    const [began, used] = [performance.now(), process.cpuUsage()];
    const count = await way(began + seconds * 1000);
    const { user, system } = process.cpuUsage(used);
    const elapsed = (performance.now() - began) / 1000;
    console.log(JSON.stringify([name, count, elapsed, (user + system) / 1e6]));
  }
}
await pool.end();
