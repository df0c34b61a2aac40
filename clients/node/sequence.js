// Sequences of 64-bit ids. index.d.ts explains each call.
"use strict";

const { highestOf, integer, only, required } = require("./arguments.js");
const { conflict } = require("./cluster.js");
const { MAX_COUNT, Supply } = require("./supply.js");

const MAX_ID = 2n ** 64n - 1n;

class Sequence {
  #currentCluster;
  #stored;
  #cacheSize;
  #max;
  #supplies = new WeakMap(); // by cluster, because each throwaway node begins empty
  #highest = new WeakMap();

  constructor(currentCluster, name, options) {
    const { highest, cache, max } = only(options, "highest", "cache", "max");
    this.name = required("name", name);
    this.#currentCluster = currentCluster;
    this.#stored = typeof highest === "function" ? highest : storedId(highest);
    this.#cacheSize = Number(integer("cache", cache ?? 0, 0, MAX_COUNT));
    this.#max = integer("max", max ?? MAX_ID, 1, MAX_ID);
  }

  async next(options) {
    const signal = signalOf(options);
    const supply = this.#supply();
    return this.#allowed(supply.takeCached(1) ?? await supply.join(1, signal));
  }

  async take(count, options) {
    const length = Number(integer("count", count, 0, MAX_COUNT));
    const signal = signalOf(options);
    if (length === 0) return new Range(1n, 0n);
    const supply = this.#supply();
    const first = supply.takeCached(length) ?? await supply.join(length, signal);
    return new Range(first, this.#allowed(first + BigInt(length - 1)));
  }

  #supply() {
    const cluster = this.#currentCluster();
    return this.#supplies.get(cluster) ?? this.#addSupply(cluster);
  }

  #addSupply(cluster) {
    const supply = new Supply(async (count) => this.#fetch(await cluster, count), this.#cacheSize);
    this.#supplies.set(cluster, supply);
    return supply;
  }

  #allowed(id) {
    if (id <= this.#max) return id;
    throw conflict("sequence-used-up", `sequence '${this.name}' has reached ${id}, which is ` +
      `above your max of ${this.#max}. Widen the column, and raise max`);
  }

  async #fetch(cluster, count) {
    if (!this.#highest.has(cluster)) {
      this.#highest.set(cluster, storedId(await highestOf(this.#stored, this.name)));
    }
    for (;;) {
      const first = await this.#ask(cluster, count);
      // A new sequence begins at 0, which an auto-increment column replaces with its next value.
      if (first > 0n) return first;
      if (await this.#ask(cluster, 1) === BigInt(count)) return 1n;
    }
  }

  async #ask(cluster, count) {
    const highest = this.#highest.get(cluster);
    const query = `count=${count}${highest ? `&highest=${highest}` : ""}`;
    const { json } = await cluster.ask({
      method: "POST",
      target: `/seq/${encodeURIComponent(this.name)}?${query}`,
      isExpected: (it) =>
        it.count === count && typeof it.first === "string" && /^\d+$/.test(it.first),
      mayBeRedirected: true,
    }).catch((error) => {
      if (error.code !== "sequence-behind") throw error;
      const { detail, ...others } = error.details;
      const more = `The sequence is '${this.name}', and your highest is ${highest}`;
      throw conflict(error.code, `${detail}. ${more}`, { ...others, highest: `${highest}` });
    });
    const first = BigInt(json.first);
    if (highest && first <= highest) {
      throw conflict("sequence-behind", `sequence '${this.name}' is behind the application, ` +
        `which has ${highest}: it has issued ${first}, so the node ignores \`highest\`. ` +
        "Run: ticketd upgrade", { highest: `${highest}` });
    }
    this.#highest.set(cluster, first + BigInt(count - 1));
    return first;
  }
}

class Range {
  constructor(first, last) {
    this.first = first;
    this.last = last;
  }

  *[Symbol.iterator]() {
    for (let id = this.first; id <= this.last; id++) yield id;
  }
}

function signalOf(options) {
  const signal = options === undefined ? undefined : only(options, "signal").signal;
  signal?.throwIfAborted();
  return signal;
}

function storedId(value) {
  return integer("highest", value ?? 0, 0, MAX_ID);
}

module.exports = { Sequence };
