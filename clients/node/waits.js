// Waits that a signal can end, and that stay cheap when thousands of calls wait together.
"use strict";

const { clearTimeout, setTimeout } = process.getBuiltinModule("node:timers");

// A timer with a longer delay would fire after 1 ms.
const MAX_TIMER_MS = 2 ** 31 - 1;
// The callbacks of each signal. They share a listener, because adding one searches all the others.
const callbacksOf = new WeakMap();

/** Calls `callback` when the optional signal aborts. Returns a function that cancels this. */
function onAbort(signal, callback) {
  if (!signal) return () => {};
  const { callbacks, listener } = callbacksOf.getOrInsertComputed(signal, () =>
    ({ callbacks: new Set(), listener: () => callbacks.forEach((each) => each()) }));
  if (callbacks.add(callback).size === 1) signal.addEventListener("abort", listener);
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0) {
      signal.removeEventListener("abort", listener);
    }
  };
}

/** Settles like the first of the promises. Resolves to undefined after `ms`, and rejects when the
 * signal aborts. */
function firstOf(promises, ms, signal) {
  const { promise: ended, resolve, reject } = Promise.withResolvers();
  const forget = onAbort(signal, () => reject(signal.reason));
  let timer;
  if (signal?.aborted) reject(signal.reason);
  else if (ms <= MAX_TIMER_MS) timer = setTimeout(resolve, Math.max(ms, 0));
  return Promise.race([...promises, ended]).finally(() => {
    clearTimeout(timer);
    forget();
  });
}

/** Limits how many requests are under way, because each needs a connection. Serves callers in
 * order. */
class Slots {
  #free;
  #waiters = new Set();
  // This sees later waiters too. A new iterator would have to skip the deleted ones each time.
  #inOrder = this.#waiters.values();

  constructor(size) {
    this.#free = size;
  }

  /** Returns true if it has taken a free slot. */
  take() {
    if (this.#free === 0) return false;
    this.#free--;
    return true;
  }

  /** Call this after take() has returned false. Resolves to true if a slot comes in time. */
  async wait(signal, ms = Infinity) {
    const { promise: served, resolve: waiter } = Promise.withResolvers();
    let hasSlot;
    this.#waiters.add(waiter);
    try {
      hasSlot = await firstOf([served], ms, signal);
      return hasSlot;
    } finally {
      if (!this.#waiters.delete(waiter) && !hasSlot) this.release(); // it came too late
    }
  }

  release() {
    if (this.#waiters.size === 0) {
      this.#free++;
      return;
    }
    const first = this.#inOrder.next().value;
    this.#waiters.delete(first);
    first(true);
  }
}

module.exports = { MAX_TIMER_MS, Slots, firstOf, onAbort };
