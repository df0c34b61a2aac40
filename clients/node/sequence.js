// Sequences of 64-bit ids, and timestamps. index.d.ts explains each call.
"use strict";

const { highestOf, integer, only, required } = require("./arguments.js");
const { conflict, refusalOf } = require("./cluster.js");
const { MAX_COUNT, Supply } = require("./supply.js");

const MAX_ID = 2n ** 64n - 1n;
const MAX_TIMESTAMP_COUNT = 1000;

/** The calls of sequences and of timestamps. Only a sequence has a name. */
class Ids {
  #currentCluster;
  #name;
  #maxCount;
  #stored;
  #cacheSize;
  #max;
  #supplies = new WeakMap(); // by cluster, because each throwaway node begins empty
  #highest = new WeakMap();

  constructor(currentCluster, maxCount, { highest, cache, max }, name) {
    this.#currentCluster = currentCluster;
    this.#name = name;
    this.#maxCount = maxCount;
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
    const length = Number(integer("count", count, 0, this.#maxCount));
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
    const supply = new Supply(async (count) => this.#fetch(await cluster, count), this.#cacheSize,
                              this.#maxCount);
    this.#supplies.set(cluster, supply);
    return supply;
  }

  #allowed(id) {
    if (id <= this.#max) return id;
    throw conflict("sequence-used-up", `sequence '${this.#name}' has reached ${id}, which is ` +
      `above your max of ${this.#max}. Widen the column, and raise max`);
  }

  async #fetch(cluster, count) {
    if (!this.#highest.has(cluster)) {
      const stored = await highestOf(this.#stored, this.#name ?? "timestamps");
      this.#highest.set(cluster, storedId(stored));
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
    const name = this.#name;
    const query = `count=${count}${highest ? `&highest=${highest}` : ""}`;
    const { json } = await cluster.ask({
      method: "POST",
      target: name ? `/seq/${encodeURIComponent(name)}?${query}` : `/timestamp?${query}`,
      isExpected: (it) =>
        it.count === count && typeof it.first === "string" && /^\d+$/.test(it.first),
      mayBeRedirected: Boolean(name),
    }).catch((error) => {
      if (error.code === "no-route" && !name) {
        throw refusalOf({ ...error.details, detail: `${error.details.detail} (timestamps need ` +
          "ticketd 3.0: upgrade the nodes, or check their URLs)" });
      }
      if (error.code !== "sequence-behind") throw error;
      const { detail, ...others } = error.details;
      const more = `${name ? `The sequence is '${name}', and your` : "Your"} highest is ${highest}`;
      throw conflict(error.code, `${detail}. ${more}`, { ...others, highest: `${highest}` });
    });
    const first = BigInt(json.first);
    if (highest && first <= highest) {
      const source = name ? `sequence '${name}'` : "the cluster";
      throw conflict("sequence-behind", `${source} is behind the application, ` +
        `which has ${highest}: it has issued ${first}, so the node ignores \`highest\`. ` +
        "Run: ticketd upgrade", { highest: `${highest}` });
    }
    this.#highest.set(cluster, first + BigInt(count - 1));
    return first;
  }
}

class Sequence extends Ids {
  constructor(currentCluster, name, options) {
    super(currentCluster, MAX_COUNT, only(options, "highest", "cache", "max"),
          required("name", name));
    this.name = name;
  }
}

class Timestamps extends Ids {
  constructor(currentCluster, options) {
    super(currentCluster, MAX_TIMESTAMP_COUNT, only(options, "highest"));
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

module.exports = { Sequence, Timestamps };
