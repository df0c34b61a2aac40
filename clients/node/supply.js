// Supplies concurrent callers with ids, with one request at a time.
"use strict";

const { performance } = process.getBuiltinModule("node:perf_hooks");
const { nextTick } = process;
const { onAbort } = require("./waits.js");

const MAX_COUNT = 1_000_000;
const PREFETCH_PAUSE_MS = 1000;

/** A caller joins only a request that has not been sent yet. So without a cache, its ids are larger
 * than all that any process got before the call. */
class Supply {
  #fetch;
  #cacheSize;
  #maxCount;
  #range = { first: 0n, count: 0 };
  #spare;
  #prefetchAt = 0;
  #callers = new Set();
  #isSending = false;

  /** `fetch(count)` resolves to the first of that many consecutive ids. */
  constructor(fetch, cacheSize, maxCount = MAX_COUNT) {
    this.#fetch = fetch;
    this.#cacheSize = cacheSize;
    this.#maxCount = maxCount;
  }

  /** Returns the first of `count` consecutive ids, if the cache has them. */
  takeCached(count) {
    if (this.#range.count < count) {
      if (!this.#spare || this.#spare.count < count) return undefined;
      this.#use(this.#spare);
    }
    const range = this.#range;
    const { first } = range;
    range.first += count === 1 ? 1n : BigInt(count); // the conversion is slow
    range.count -= count;
    if (!this.#isSending && this.#needsPrefetch()) this.#send();
    return first;
  }

  /** Resolves to the first of `count` consecutive ids from the next request. */
  join(count, signal) {
    const { promise: joined, resolve, reject } = Promise.withResolvers();
    const caller = { count, resolve, reject };
    const forget = onAbort(signal, () => {
      this.#callers.delete(caller);
      reject(signal.reason);
    });
    this.#callers.add(caller);
    if (!this.#isSending) this.#send();
    return signal ? joined.finally(forget) : joined;
  }

  async #send() {
    this.#isSending = true;
    do {
      await new Promise((resolve) => nextTick(resolve)); // lets callers that can run now join
      if (this.#callers.size > 0) await this.#serveCallers();
      else if (this.#needsPrefetch()) await this.#prefetch();
    } while (this.#callers.size > 0 || this.#needsPrefetch());
    this.#isSending = false;
  }

  async #serveCallers() {
    const group = [];
    let count = 0;
    for (const caller of this.#callers) {
      if (count + caller.count > this.#maxCount) break;
      this.#callers.delete(caller);
      group.push(caller);
      count += caller.count;
    }
    try {
      let first = this.takeCached(count) ?? await this.#refill(count);
      for (const caller of group) {
        caller.resolve(first);
        first += BigInt(caller.count);
      }
    } catch (error) {
      this.#prefetchAt = performance.now() + PREFETCH_PAUSE_MS;
      for (const caller of group) caller.reject(error);
    }
  }

  async #refill(needed) {
    const count = Math.min(needed + this.#cacheSize, this.#maxCount);
    this.#use({ first: await this.#fetch(count), count }); // older ids would now be out of order
    this.#prefetchAt = 0;
    return this.takeCached(needed);
  }

  #use(range) {
    this.#range = range;
    this.#spare = undefined;
  }

  #needsPrefetch() {
    return this.#cacheSize > 0 && !this.#spare && 2 * this.#range.count <= this.#cacheSize &&
      performance.now() >= this.#prefetchAt;
  }

  async #prefetch() {
    try {
      this.#spare = { first: await this.#fetch(this.#cacheSize), count: this.#cacheSize };
    } catch (error) {
      this.#prefetchAt = performance.now() + PREFETCH_PAUSE_MS;
      console.warn(`ticketd: cannot refill a cache of ids: ${error}`);
    }
  }
}

module.exports = { MAX_COUNT, Supply };
