// Does the same as trial_worker.py, but has no forks: trial_worker.mjs SEED RESERVE
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "../../../clients/node/index.js";

const TTL_SECONDS = 2;
const WORK_MS = 30;
const MAX_PAUSE_MS = 400;
const CALLERS = ["ordered", "ordered", "ordered", "cached", "cached"];
const COUNTS = [1, 1, 1, 1, 1, 2, 7, 30];

const now = process.hrtime.bigint; // the clock of Python's time.monotonic_ns()
const client = new Client({ timeoutSeconds: 1, retrySeconds: 2 });
const sequences = {
  ordered: client.sequence("ids"),
  cached: client.sequence("ids", { cache: 20 }),
  reserve: new Client({ retrySeconds: Infinity }).sequence("ids", { cache: +process.argv[3] }),
};
let seed = +process.argv[2];
let keepsLock = false;

/** Math.random() takes no seed. */
function random() {
  seed = seed * 48271 % (2 ** 31 - 1);
  return seed / 2 ** 31;
}

function record(kind, began, ended, first = 0, last = first) {
  console.log(`${kind} ${process.pid} ${began} ${ended} ${first} ${last}`);
}

async function attempt(call) {
  const began = now();
  try {
    await call(began);
  } catch (error) {
    if (!error.retry && error.name !== "TimeoutError") throw error;
    record("failed", began, now());
  }
}

function take(kind, count, signal) {
  const sequence = sequences[kind];
  return attempt(async (began) => {
    const { first, last } = count === 1 ? { first: await sequence.next({ signal }) }
                                        : await sequence.take(count, { signal });
    record(kind, began, now(), first, last);
  });
}

async function keepTaking(kind) {
  for (;;) {
    await sleep(random() * MAX_PAUSE_MS);
    const signal = random() < 0.1 ? AbortSignal.timeout(5) : undefined;
    await take(kind, COUNTS[Math.floor(random() * COUNTS.length)], signal);
  }
}

function stillHolds(lock, began) {
  const time = now(); // before the question, so that a freeze cannot make the record false
  const isLost = lock.lost.aborted;
  record(isLost ? "lost" : "holds", began, time, lock.number);
  return !isLost;
}

async function contend() {
  for (;;) {
    await attempt(async (began) => {
      const lock = await client.lock("leader", { ttlSeconds: TTL_SECONDS });
      while (stillHolds(lock, began) && (keepsLock || random() < 0.6)) await sleep(WORK_MS);
      await lock.release();
    });
  }
}

const commands = {
  keep: () => { keepsLock = true; },
  share: () => { keepsLock = false; },
  reserve: () => take("reserve", 1),
};
contend();
CALLERS.forEach(keepTaking);
for await (const line of createInterface({ input: process.stdin })) {
  const began = now();
  await commands[line]();
  record("done", began, now());
}
