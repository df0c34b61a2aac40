// Takes, renews and watches locks. index.d.ts explains each call.
"use strict";

const { randomUUID } = require("./builtins.js").crypto;
const { hostname } = require("./builtins.js").os;
const { performance } = require("./builtins.js").perfHooks;
const { clearTimeout, setTimeout } = require("./builtins.js").timers;
const { setImmediate: endOfTurn, setTimeout: sleep } = require("./builtins.js").timersPromises;
const { milliseconds, only, required, strings } = require("./arguments.js");
const { INSTALL, PAUSE_MS, conflict } = require("./cluster.js");
const errors = require("./errors.js");

const MAX_TTL_SECONDS = 30 * 24 * 3600;
// The holder is told of a loss after this share of the time to live, and has the rest to stop.
const TRUSTED_SHARE = 2 / 3;
const RENEWALS_PER_TTL = 6;
const MAX_RENEWAL_MS = 10_000;
const MAX_LATE_REPLIES = 3;
// Even a caller that does not want to wait repeats its requests for this long.
const FAILOVER_MS = 3000;
// Polls overlap, at different nodes. Each keeps a waiter's place for PLACE_MS, and is answered
// after half of that time. After two silent nodes, a third must still be in time.
const POLL_MS = 3000;
const PLACE_MS = 4 * POLL_MS;
const POLL_TIMEOUT_MS = 1250;
const MAX_POLLS = 2;
// A caller that gives up waits for this share of the client's timeout to leave the queue.
const LEAVING_SHARE = 1 / 3;
// A take may arrive after its owner has died or released the lock. So it asks for at most this
// long, and a renewal asks for the rest.
const MAX_GRANT_MS = 10_000;

/** A lock that this process has taken. It is renewed until it is lost or released. */
class Lock {
  #owner;
  #loss = new AbortController();
  #deadline;
  #timer;
  #failure;
  #released;

  constructor(owner, { json, sent }) {
    this.name = json.name;
    this.number = BigInt(json.number);
    this.#owner = owner;
    this.#trust(sent);
    this.#keepRenewing(sent);
  }

  /** Reads the clock, because no timer runs while the event loop is busy. */
  get lost() {
    if (performance.now() >= this.#deadline) this.#lose();
    return this.#loss.signal;
  }

  release() {
    this.#end(new errors.LockLost(`the lock '${this.name}' was released`));
    return this.#released ??= this.#owner.giveBack(this.number);
  }

  #trust(sent) {
    this.#deadline = sent + this.#owner.ttlMs * TRUSTED_SHARE;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#lose(), Math.max(0, this.#deadline - performance.now()));
  }

  async #keepRenewing(taken) {
    const interval = Math.min(this.#owner.ttlMs / RENEWALS_PER_TTL, MAX_RENEWAL_MS);
    let roundTrip = performance.now() - taken;
    for (let due = taken + interval; await this.#lastsUntil(due);) {
      try {
        const timeoutMs = Math.max(interval, 2 * roundTrip);
        const { sent } = await this.#owner.renew(this.number, { timeoutMs, retryMs: 0 });
        roundTrip = performance.now() - sent;
        this.#failure = undefined;
        if (!this.lost.aborted) this.#trust(sent);
        due = sent + interval;
      } catch (error) {
        this.#failure = error;
        if (error instanceof errors.NotLockHolder) this.#lose();
        due = performance.now() + (error.retry ? PAUSE_MS : interval);
      }
    }
  }

  /** In a busy event loop, even a timer of 0 ms would wait for the next piece of work. */
  async #lastsUntil(time) {
    const left = time - performance.now();
    if (left > 0) await sleep(left, null, { signal: this.lost }).catch(() => {});
    return !this.lost.aborted;
  }

  #lose() {
    if (this.#loss.signal.aborted) return;
    const cause = this.#failure;
    const message = `lost the lock '${this.name}': ${cause?.message ?? "no renewal in time"}`;
    this.#end(new errors.LockLost(message, { cause }));
    console.warn(`ticketd: ${message}`);
  }

  #end(reason) {
    clearTimeout(this.#timer);
    this.#loss.abort(reason);
  }
}

/** Sends the requests of one Lock. */
class Owner {
  #cluster;
  #name;
  #text;
  #id = `${hostname()}:${process.pid}:${randomUUID()}`;
  #polls = new Set();
  #pollsSent = 0;
  #openPolls = 0;

  constructor(cluster, name, ttlMs, text) {
    this.ttlMs = ttlMs;
    this.#cluster = cluster;
    this.#name = name;
    this.#text = text;
  }

  /** A wait has used an unknown part of the time to live. So only the reply to a take that did not
   * wait counts. Such a take renews the lock if the owner has got it meanwhile. */
  async take(deadline, signal) {
    for (let lateReplies = 0; lateReplies < MAX_LATE_REPLIES;) {
      try {
        const retryMs = Math.max(deadline - performance.now(), FAILOVER_MS);
        const reply = await this.#takeNow({ retryMs }, signal);
        if (reply) return reply;
        lateReplies++;
      } catch (error) {
        if (signal.aborted || !error.retry || performance.now() >= deadline) throw error;
        if (!(error instanceof errors.LockHeld)) {
          console.warn(`ticketd: still waiting for the lock '${this.#name}': ${error.message}`);
        } else if (!error.details.keeps_place) {
          await this.#requirePolls(signal);
        }
        await this.#waitInQueue(deadline, signal);
      }
    }
    throw new errors.Unavailable(
      `replies are too slow for the lock '${this.#name}'. Raise its ttlSeconds`);
  }

  renew(number, limits, signal) {
    return this.#cluster.ask(this.#request("PUT", { number, ttl_ms: this.ttlMs }, signal), limits);
  }

  /** Without a number, leaves the queue, and releases the lock if the owner has got it. */
  async giveBack(number) {
    try {
      await this.#cluster.ask(this.#request("DELETE", { number }),
                              { retryMs: number ? this.ttlMs : FAILOVER_MS });
    } catch (error) {
      if (error instanceof errors.FencingNumberMissing) {
        await this.giveBack(error.details.lock.number);
      } else if (number && !(error instanceof errors.NotLockHolder)) {
        console.warn(
          `ticketd: the lock '${this.#name}' was not released, and will expire: ${error.message}`);
      }
    }
  }

  /** Returns null if the reply came too late to be of use. */
  async #takeNow(limits, signal) {
    let reply = await this.#cluster.ask(this.#takeRequest(signal), limits);
    try {
      if (this.ttlMs > MAX_GRANT_MS) reply = await this.renew(reply.json.number, limits, signal);
    } catch (error) {
      if (error instanceof errors.NotLockHolder) return null;
      throw error;
    }
    return performance.now() - reply.sent < this.ttlMs * TRUSTED_SHARE / 2 ? reply : null;
  }

  /** Throws if the cluster ignores `poll`, because a waiter could lose its place there. A node
   * that is catching up ignores it too, so this asks all nodes, for a few seconds. */
  async #requirePolls(signal) {
    const nodes = this.#cluster.rotation();
    const end = performance.now() + FAILOVER_MS;
    for (let asked = 0; asked < this.#cluster.size || performance.now() < end; asked++) {
      try {
        await this.#cluster.askNode(nodes.next().value, this.#takeRequest(signal));
        return;
      } catch (error) {
        if (error.details?.keeps_place) return;
      }
      await sleep(PAUSE_MS);
      signal.throwIfAborted();
    }
    throw conflict("old-log-format",
                   `the lock '${this.#name}' is held, and waiting needs log format 10. ${INSTALL}`);
  }

  /** Resolves when it is worth trying to take the lock again. */
  async #waitInQueue(deadline, signal) {
    const refusing = new Set(); // the nodes that have refused their last poll
    const nodes = this.#cluster.rotation();
    for (let now, due = 0; !signal.aborted && (now = performance.now()) < deadline;) {
      if (now >= due && this.#openPolls < MAX_POLLS) {
        const node = nodes.next().value;
        refusing.delete(node);
        this.#poll(node, signal);
        due = now + POLL_MS;
      }
      const pause = now < due ? due - now : POLL_MS;
      const ended = await firstOf(this.#polls, Math.min(pause, deadline - now));
      if (!ended) continue;
      const { poll, node, error } = ended;
      this.#polls.delete(poll);
      if (!error) return;
      if (!error.retry && refusing.add(node).size === this.#cluster.size) throw error;
      if (!(error instanceof errors.LockHeld)) due = Math.min(due, performance.now() + PAUSE_MS);
    }
  }

  #poll(node, signal) {
    const poll = this.#sendPoll(node, signal)
      .then(() => ({ poll }), (error) => ({ poll, node, error }));
    this.#polls.add(poll);
  }

  #sendPoll(node, signal) {
    const request = this.#takeRequest(signal, { wait_ms: PLACE_MS, poll: ++this.#pollsSent });
    this.#openPolls++;
    return this.#cluster.askNode(node, { ...request, waitMs: PLACE_MS / 2 }, POLL_TIMEOUT_MS)
      .finally(() => this.#openPolls--);
  }

  /** Even a take that does not wait has `poll`, so that its refusal can say `keeps_place`. */
  #takeRequest(signal, waiting = { poll: 1 }) {
    const ttlMs = Math.min(this.ttlMs, MAX_GRANT_MS);
    return this.#request("POST", { ttl_ms: ttlMs, text: this.#text, ...waiting }, signal);
  }

  #request(method, parameters, signal) {
    const isExpected = (it) => (method === "DELETE" ? "held" in it : it.owner === this.#id);
    return requestOf(method, this.#name, { owner: this.#id, ...parameters }, isExpected, signal);
  }
}

async function acquire(cluster, name, options) {
  const { ttlSeconds, waitSeconds, text, signal } =
    only(options, "ttlSeconds", "waitSeconds", "text", "signal");
  const ttlMs = milliseconds("ttlSeconds", ttlSeconds ?? 30, 1, MAX_TTL_SECONDS);
  const waitMs = milliseconds("waitSeconds", waitSeconds ?? Infinity, 0, Infinity);
  const owner = new Owner(cluster, required("name", name), ttlMs, strings({ text }).text);
  signal?.throwIfAborted();
  const requests = new AbortController();
  const abort = () => requests.abort(signal?.reason);
  signal?.addEventListener("abort", abort);
  try {
    const reply = await owner.take(performance.now() + waitMs, requests.signal).finally(abort);
    // Otherwise a caller that yields with setImmediate() would work twice before any timer runs.
    return await endOfTurn(new Lock(owner, reply));
  } catch (error) {
    await firstOf([owner.giveBack()], cluster.timeoutMs * LEAVING_SHARE);
    throw error;
  } finally {
    signal?.removeEventListener("abort", abort);
  }
}

/** With a fencing number, or 0 for a free lock, waits a few seconds for a change. */
async function holderOf(cluster, name, options, otherThan) {
  const wait = otherThan === undefined ? {} : { number: otherThan, wait_ms: POLL_MS };
  const request = requestOf("GET", required("name", name), wait, (it) => it.name === name,
                            only(options, "signal").signal);
  try {
    const { number, owner, text, since } = (await cluster.ask(request)).json;
    return { number: BigInt(number), owner, text, since };
  } catch (error) {
    if (error instanceof errors.LockFree) return null;
    throw error;
  }
}

async function* holdersOf(cluster, name, options) {
  for (let known, holder; ;) {
    try {
      holder = await holderOf(cluster, name, options, known);
    } catch (error) {
      if (options.signal?.aborted || !error.retry) throw error;
      console.warn(`ticketd: cannot see who holds the lock '${name}': ${error.message}`);
      await sleep(PAUSE_MS);
      continue;
    }
    const number = holder?.number ?? 0n;
    if (number !== known) yield holder;
    known = number;
  }
}

/** Resolves like the first of the promises, or to undefined after `ms`. */
function firstOf(promises, ms) {
  let timer;
  const late = new Promise((resolve) => { timer = setTimeout(resolve, ms); });
  return Promise.race([...promises, late]).finally(() => clearTimeout(timer));
}

function requestOf(method, name, parameters, isExpected, signal) {
  const target = `/lock/${encodeURIComponent(name)}?${new URLSearchParams(strings(parameters))}`;
  return { method, target, isExpected, signal, waitMs: parameters.wait_ms };
}

module.exports = { Lock, acquire, holderOf, holdersOf };
