// Takes, renews and watches locks. index.d.ts explains each call.
"use strict";

const { randomUUID } = process.getBuiltinModule("node:crypto");
const { hostname } = process.getBuiltinModule("node:os");
const { performance } = process.getBuiltinModule("node:perf_hooks");
const { clearTimeout, setTimeout } = process.getBuiltinModule("node:timers");
const { setImmediate: endOfTurn, setTimeout: sleep } =
  process.getBuiltinModule("node:timers/promises");
const { milliseconds, only, required, strings } = require("./arguments.js");
const { PAUSE_MS } = require("./cluster.js");
const errors = require("./errors.js");
const { MAX_TIMER_MS, firstOf, onAbort } = require("./waits.js");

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
const POLL_TIMEOUT_MS = 3000;
// A poll gives up its slot after this time, because it is probably waiting in the queue.
const SLOT_MS = 100;
const WARNING_MS = 10_000;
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
  #forgetClient;

  constructor(owner, { json, sent }) {
    this.name = json.name;
    this.number = BigInt(json.number);
    this.#owner = owner;
    this.#trust(sent);
    const close = () => this.#end(new errors.LockLost(`the client of '${this.name}' was closed`));
    this.#forgetClient = onAbort(owner.closed, close);
    if (owner.closed.aborted) close();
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

  [Symbol.asyncDispose]() {
    return this.release();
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
        const { sent } = await this.#owner.keep(this.number, timeoutMs);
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
    this.#forgetClient();
    this.#loss.abort(reason);
  }
}

/** Sends the requests of one Lock. A take or a poll outlives a caller that gives up: it may arrive
 * after the DELETE, and must then be undone. */
class Owner {
  #cluster;
  #name;
  #text;
  #holdMs;
  #holdEnd = -Infinity; // no request may free the lock before this time
  #pollSlots; // the next poll needs one of these, unless this is null
  #id = `${hostname()}:${process.pid}:${randomUUID()}`;
  #pollsSent = 0;
  #mustLeave = false;
  #isDone = false;
  #warnAt = -Infinity;

  /** The signal `closed` aborts when the client is closed. */
  constructor(cluster, closed, name, { ttlMs, holdMs, text }) {
    this.closed = closed;
    this.ttlMs = ttlMs;
    this.#cluster = cluster;
    this.#name = name;
    this.#text = text;
    this.#holdMs = holdMs;
    this.#pollSlots = cluster.firstPolls;
  }

  /** Resolves to the reply from whose request the time to live counts. */
  async take(deadline, signal) {
    for (let lateReplies = 0; lateReplies < MAX_LATE_REPLIES;) {
      const grant = await this.#waitInQueue(deadline, signal) ?? await this.#takeNow(signal);
      try {
        const reply = await this.#confirmed(grant, deadline, signal);
        if (reply) {
          this.#holdEnd = performance.now() + this.#holdMs;
          return reply;
        }
        lateReplies++;
      } catch (error) {
        if (signal.aborted || !error.retry || performance.now() >= deadline) throw error;
        this.#warn(error);
      }
    }
    throw new errors.Unavailable(
      `replies are too slow for the lock '${this.#name}'. Raise its ttlSeconds`);
  }

  keep(number, timeoutMs) {
    const limits = { timeoutMs, retryMs: 0, slots: this.#cluster.renewals };
    return this.#renew(number, this.ttlMs, limits, this.closed);
  }

  #renew(number, ttlMs, limits, signal) {
    return this.#cluster.ask(this.#request("PUT", { number, ttl_ms: ttlMs }, signal), limits);
  }

  /** Without a number, leaves the queue, and releases the lock if the owner has got it. */
  async giveBack(number) {
    this.#isDone = true;
    if (!this.#mustLeave) return;
    if (performance.now() < this.#holdEnd) {
      this.#giveBackAfterHold(number);
      return;
    }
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

  /** The last renewal may reach beyond the hold, and would then block the next run. */
  #giveBackAfterHold(number) {
    const left = this.#holdEnd - performance.now();
    if (left >= this.ttlMs) return;
    const ms = Math.min(Math.max(left, 0), MAX_TIMER_MS);
    setTimeout(() => this.closed.aborted || this.giveBack(number), ms).unref();
  }

  /** Renews a grant that is too short or too old. Returns null if the lock is gone, or if the reply
   * came too late to be of use. */
  async #confirmed(grant, deadline, signal) {
    const isFresh = ({ sent }) => performance.now() - sent < this.ttlMs * TRUSTED_SHARE / 2;
    if (this.ttlMs <= MAX_GRANT_MS && !this.#holdMs && isFresh(grant)) return grant;
    try {
      const retryMs = Math.max(deadline - performance.now(), FAILOVER_MS);
      const reply = await this.#renew(grant.json.number, Math.max(this.ttlMs, this.#holdMs),
                                      { retryMs, firstNode: grant.node }, signal);
      return isFresh(reply) ? reply : null;
    } catch (error) {
      if (error instanceof errors.NotLockHolder) return null;
      throw error;
    }
  }

  async #takeNow(signal) {
    const asked = this.#cluster.ask(this.#takeRequest(signal), { retryMs: FAILOVER_MS });
    const { reply, error } = await firstOf([this.#outcomeOf(asked)], Infinity, signal);
    if (reply) return reply;
    if (error instanceof errors.LockHeld && this.#pollsSent === 0) this.#mustLeave = false;
    throw error;
  }

  /** Resolves to null at the deadline. */
  async #waitInQueue(deadline, signal) {
    const polls = new Set(); // without older ones, which may report a grant that is gone
    const failures = new Map(); // by node, since the last sign of a working queue
    const nodes = this.#cluster.rotation();
    for (let due = 0; performance.now() < deadline;) {
      if (performance.now() >= due) {
        // This may throw, so it comes before the slot.
        const request = this.#takeRequest(signal, { wait_ms: PLACE_MS, poll: this.#pollsSent + 1 });
        if (this.#pollSlots && !await this.#takeSlot(deadline, signal)) break;
        polls.add(this.#poll(nodes.next().value, request));
        due = performance.now() + POLL_MS;
      }
      const ended = await firstOf(polls, Math.min(due, deadline) - performance.now(), signal);
      if (!ended) continue;
      if (ended.reply) return ended.reply;
      polls.delete(ended.poll);
      if (ended.error instanceof errors.LockHeld) {
        failures.clear();
      } else if (isQueueFull(ended.error)) {
        this.#pollSlots = this.#cluster.overflow;
        this.#warn(ended.error);
      } else {
        due = Math.min(due, this.#pauseAfter(ended, failures) + performance.now());
      }
    }
    return null;
  }

  /** Adds a failed poll to the failures, and throws if it ends the wait. */
  #pauseAfter({ node, error }, failures) {
    if (error.isFromCluster && !error.retry) throw error;
    if (failures.set(node, error).size < this.#cluster.size) return 0;
    if (!failures.values().some((each) => each.retry)) throw error;
    this.#warn(error);
    return PAUSE_MS;
  }

  #takeSlot(deadline, signal) {
    const slots = this.#pollSlots;
    return slots.take() || slots.wait(signal, deadline - performance.now());
  }

  #poll(node, request) {
    this.#pollsSent++;
    request.waitMs = PLACE_MS / 2;
    const asked = this.#cluster.askNode(node, request, POLL_TIMEOUT_MS);
    const poll = this.#outcomeOf(asked).then((outcome) => ({ ...outcome, poll, node }));
    const slots = this.#pollSlots;
    this.#pollSlots = null;
    if (slots) {
      // After a full queue the slot stays taken, or the next waiter would try too soon.
      const ended = poll.then(({ error }) => isQueueFull(error) && new Promise(() => {}));
      firstOf([ended], SLOT_MS).then(() => slots.release());
    }
    return poll;
  }

  async #outcomeOf(asked) {
    this.#mustLeave = true;
    try {
      const reply = await asked;
      if (this.#isDone) this.giveBack(reply.json.number);
      return { reply };
    } catch (error) {
      if (this.#isDone && error instanceof errors.LockHeld) this.giveBack();
      return { error };
    }
  }

  #warn(error) {
    if (performance.now() < this.#warnAt) return;
    this.#warnAt = performance.now() + WARNING_MS;
    console.warn(`ticketd: still waiting for the lock '${this.#name}': ${error.message}`);
  }

  #takeRequest(signal, waiting) {
    const parameters = { ttl_ms: Math.min(this.ttlMs, MAX_GRANT_MS), text: this.#text, ...waiting };
    return { ...this.#request("POST", parameters, signal), outlivesSignal: true };
  }

  #request(method, parameters, signal) {
    const isExpected = (it) => (method === "DELETE" ? "held" in it : it.owner === this.#id);
    return requestOf(method, this.#name, { owner: this.#id, ...parameters }, isExpected, signal);
  }
}

async function acquire(cluster, closed, name, options) {
  const { ttlSeconds, waitSeconds, holdSeconds, text, signal } =
    only(options, "ttlSeconds", "waitSeconds", "holdSeconds", "text", "signal");
  const ttlMs = milliseconds("ttlSeconds", ttlSeconds ?? 30, 1, MAX_TTL_SECONDS);
  const waitMs = milliseconds("waitSeconds", waitSeconds ?? Infinity, 0, Infinity);
  const holdMs = milliseconds("holdSeconds", holdSeconds ?? 0, 0, MAX_TTL_SECONDS);
  const owner =
    new Owner(cluster, closed, required("name", name), { ttlMs, holdMs, ...strings({ text }) });
  signal?.throwIfAborted();
  closed.throwIfAborted();
  const requests = new AbortController();
  const forgets = [signal, closed].map((it) => onAbort(it, () => requests.abort(it.reason)));
  try {
    const reply = await owner.take(performance.now() + waitMs, requests.signal)
      .finally(() => requests.abort("the wait is over"));
    // Otherwise a caller that yields with setImmediate() would work twice before any timer runs.
    return await endOfTurn(new Lock(owner, reply));
  } catch (error) {
    await firstOf([owner.giveBack()], cluster.timeoutMs * LEAVING_SHARE);
    throw error;
  } finally {
    forgets.forEach((forget) => forget());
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

async function* holdersOf(cluster, closed, name, options) {
  const signal = AbortSignal.any([closed, only(options, "signal").signal ?? closed]);
  for (let known, holder; ;) {
    try {
      holder = await holderOf(cluster, name, { signal }, known);
    } catch (error) {
      if (signal.aborted || !error.retry) throw error;
      console.warn(`ticketd: cannot see who holds the lock '${name}': ${error.message}`);
      await sleep(PAUSE_MS);
      continue;
    }
    const number = holder?.number ?? 0n;
    if (number !== known) yield holder;
    known = number;
  }
}

function isQueueFull(error) {
  return error?.cause?.code === "lock-queue-full";
}

function requestOf(method, name, parameters, isExpected, signal) {
  const target = `/lock/${encodeURIComponent(name)}?${new URLSearchParams(strings(parameters))}`;
  const waitMs = parameters.wait_ms;
  // Other calls must not delay a holder, and a long wait must not delay them.
  const skipsQueue = Boolean(waitMs) || method === "PUT" || method === "DELETE";
  return { method, target, isExpected, signal, waitMs, skipsQueue };
}

module.exports = { Lock, acquire, holderOf, holdersOf };
