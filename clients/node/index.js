// Clients, series and documents. index.d.ts explains each call.
"use strict";

// npm only warns about `engines`, and an older Node.js would fail much later, in single calls.
if (parseInt(process.versions.node, 10) < 26) {
  throw new Error(`ticketd needs Node.js 26, but this is ${process.versions.node}. ` +
    'See "Upgrade Node.js to 26" in CHANGELOG.md');
}

const { highestOf, only, refuseUnset, required, strings } = require("./arguments.js");
const { conflict, replacements } = require("./cluster.js");
const errors = require("./errors.js");
const { Lock, acquire, holderOf, holdersOf } = require("./lock.js");
const { Sequence, Timestamps } = require("./sequence.js");
const { clusterOf } = require("./settings.js");
const { HOLDS_NO_CONNECTION, Table } = require("./table.js");
const { continues, predates } = require("./texts.js");

const PAGE_SIZE = 1000;

class Client {
  #cluster;
  #closing = new AbortController();
  #currentCluster = () => {
    this.#closing.signal.throwIfAborted();
    return replacements.at(-1) ?? this.#cluster;
  };

  constructor(options = {}) {
    only(options, "nodes", "token", "caFile", "retrySeconds", "timeoutSeconds");
    this.#cluster = clusterOf(options);
  }

  series(name, options = {}) {
    return new Series(this.#currentCluster, name, options);
  }

  sequence(name, options = {}) {
    return new Sequence(this.#currentCluster, name, options);
  }

  timestamps(options = {}) {
    return new Timestamps(this.#currentCluster, options);
  }

  async lock(name, options = {}) {
    return acquire(await this.#currentCluster(), this.#closing.signal, name, options);
  }

  async holder(name, options = {}) {
    return holderOf(await this.#currentCluster(), name, options);
  }

  async *watch(name, options = {}) {
    yield* holdersOf(await this.#currentCluster(), this.#closing.signal, name, options);
  }

  close() {
    this.#closing.abort(new errors.Closed("the client is closed"));
    this.#cluster.close();
  }
}

class Series {
  #currentCluster;
  #definition;
  #stored;
  // The newest `document`, and a `stored` number that it follows. By cluster, because each
  // throwaway node begins empty.
  #newest = new WeakMap();

  constructor(currentCluster, name, options) {
    const { highest, ...definition } =
      only(options, "highest", "format", "restart", "dates", "start", "max");
    this.name = required("name", name);
    this.#currentCluster = currentCluster;
    this.#definition = strings(definition);
    this.#stored = highest;
  }

  async create(options = {}) {
    await this.#create(await this.#begin(options));
  }

  async take(reference, options = {}) {
    const path = ["refs", required("reference", reference)];
    const call = await this.#begin(options, "date", "fingerprint", "period", "highest");
    refuseUnset({ reference, period: call.given.period });
    const before = await this.#highest(call);
    const { json, isReplayed } = await this.#change(call, {
      method: "PUT",
      target: this.#target(path, { ...call.given, highest: before.document.text || null }),
      isExpected: (it) => it.reference === reference && it.state === "issued" && it.text,
    });
    this.#remember(call, before, json, isReplayed);
    return documentOf(json);
  }

  async takeMany(takes, options = {}) {
    const listed = [...takes].map((take) => ({
      ...strings(only(take, "reference", "date", "fingerprint", "period")),
      reference: required("reference", take.reference),
    }));
    listed.forEach(refuseUnset);
    const call = await this.#begin(options, "highest");
    if (listed.length === 0) return [];
    const before = await this.#highest(call);
    const request = this.#batch(listed, before.document.text);
    const { json, isReplayed } = await this.#change(call, request);
    const text = json.numbers.reduce((most, each) => (sortsAfter(each, most) ? each : most));
    this.#remember(call, before, { text }, isReplayed);
    return json.numbers;
  }

  async void(reference, reason, options = {}) {
    const path = ["refs", required("reference", reference), "void"];
    refuseUnset({ reference });
    const call = await this.#begin(options, "fingerprint", "number", "highest");
    const { fingerprint, number } = call.given;
    const request = {
      method: "PUT",
      target: this.#target(path, { reason: required("reason", reason), fingerprint }),
      isExpected: (it) => it.reference === reference && it.state === "void",
    };
    if (!number) {
      const { json } = await this.#change(call, request);
      // An empty cluster says of every reference that it has no number.
      if (!json.text) await this.#confirm(call, await this.#knownHighest(call));
      return documentOf(json);
    }
    await this.#confirm(call, number, reference);
    const { json } = await call.ask(request);
    if (json.text && json.text !== number) {
      throw this.#behind(number, `its reference has the number ${json.text}`);
    }
    return documentOf({ ...json, text: number });
  }

  async lookup(reference, options = {}) {
    return this.#find(await this.#begin(options), "refs", "reference", reference);
  }

  async lookupNumber(text, options = {}) {
    return this.#find(await this.#begin(options), "numbers", "text", text);
  }

  async periods(options = {}) {
    return this.#periods(await this.#begin(options));
  }

  async *register(options = {}) {
    const call = await this.#begin(options, "period", "after");
    const { period, after } = call.given;
    for (const each of period === undefined ? (await this.#periods(call)).keys() : [period]) {
      const lines = this.#pages(call, ["numbers"], "numbers", { period: each || null, after });
      for await (const line of lines) yield documentOf(line);
    }
  }

  /** All requests of a call go to one cluster, even if a throwaway node stops in between. */
  async #begin(options, ...names) {
    const { signal, ...given } = only(options, ...names, "signal");
    const cluster = await this.#currentCluster();
    const ask = (request, limits) => cluster.ask({ ...request, signal }, limits);
    return { cluster, ask, given: strings(given), holdsNoConnection: options[HOLDS_NO_CONNECTION] };
  }

  /** Another process may have stored a newer number. Texts do not always show which of two is
   * newer, so the stored one counts unless the remembered one is known to follow it. */
  async #highest({ cluster, given }) {
    const known = this.#newest.get(cluster);
    if (given.highest) return { document: { text: given.highest }, stored: known?.stored };
    if (known && typeof this.#stored !== "function") return known;
    const stored = strings({ highest: await highestOf(this.#stored, this.name) }).highest ?? "";
    const follows = known &&
      (["", known.stored].includes(stored) || continues(known.document.text, stored));
    return { document: follows ? known.document : { text: stored }, stored };
  }

  /** Avoids the function for `highest` if the caller may hold its connection. */
  async #knownHighest(call) {
    if (call.holdsNoConnection || typeof this.#stored !== "function") {
      return (await this.#highest(call)).document.text;
    }
    return call.given.highest || this.#newest.get(call.cluster)?.document.text;
  }

  /** A new number is later than those that were known before its request. Other cases need a
   * comparison: replies overtake each other, and a repeated take may return a very old number. */
  #remember({ cluster }, before, document, isReplayed) {
    const known = (this.#newest.get(cluster) ?? before).document;
    if ((known.text === before.document.text && !isReplayed) || isLater(document, known)) {
      this.#newest.set(cluster, { document, stored: isReplayed ? "" : before.stored });
    }
  }

  /** Throws if the register has lost a stored number. */
  async #confirm(call, number, reference) {
    if (!number) return;
    try {
      const line = await this.#find(call, "numbers", "text", number);
      if (!line && !predates(number, await this.#shown(call))) {
        throw this.#behind(number, "the register lacks that number");
      }
      if (reference && line?.reference && line.reference !== reference && !line.imported) {
        throw this.#behind(number, `that number belongs to '${line.reference}'`);
      }
    } catch (error) {
      if (!(error instanceof errors.Forbidden || error instanceof errors.NoToken)) throw error;
      await this.#checkWithoutReading(call);
    }
  }

  /** A batch with two fingerprints for one reference takes nothing, but checks `highest`.
   * It is not repeated, because a void must not wait for the end of a pause. */
  async #checkWithoutReading(call) {
    const highest = await this.#knownHighest(call);
    if (!highest) return;
    const [reference, date] = [`check-${Math.random()}`, new Date().toISOString().slice(0, 10)];
    for (const period of [undefined, "any"]) { // the format decides whether a take needs one
      const takes = ["a", "b"].map((fingerprint) => ({ reference, date, fingerprint, period }));
      await call.ask(this.#batch(takes, highest), { retryMs: 0 }).catch((error) => {
        const isHarmless = error instanceof errors.TicketdError;
        if (!isHarmless || error instanceof errors.RegisterBehind) throw error;
      });
    }
  }

  #batch(takes, highest) {
    return {
      method: "POST",
      target: this.#target(["takes"]),
      body: JSON.stringify({ takes, highest: highest || null }),
      isExpected: (it) => Array.isArray(it.numbers) && it.numbers.length === takes.length,
    };
  }

  async #shown(call) {
    const target = this.#target([], { limit: 1 });
    const isExpected = (it) => it.name === this.name;
    return (await call.ask({ method: "GET", target, isExpected })).json;
  }

  #behind(number, finding) {
    return conflict("register-behind", `the register of series '${this.name}' is behind the ` +
      `application, which has '${number}': ${finding}`, { highest: number });
  }

  #create(call) {
    const target = this.#target([], this.#definition);
    return call.ask({ method: "PUT", target, isExpected: (it) => it.name === this.name });
  }

  async #change(call, request) {
    try {
      return await call.ask(request);
    } catch (error) {
      if (!(error instanceof errors.NoSeries && Object.keys(this.#definition).length)) throw error;
    }
    await this.#create(call);
    return call.ask(request);
  }

  async #find(call, kind, field, value) {
    const target = this.#target([kind, required(field, value)]);
    const isExpected = (it) => it[field] === value;
    try {
      return documentOf((await call.ask({ method: "GET", target, isExpected })).json);
    } catch (error) {
      if (error instanceof errors.Void) return documentOf(error.details.document);
      if (error instanceof errors.NoReference || error instanceof errors.NoNumber) return null;
      throw error;
    }
  }

  async #periods(call) {
    const periods = new Map();
    for await (const { period, last } of this.#pages(call, [], "periods")) {
      periods.set(period ?? "", last ?? "0");
    }
    return periods;
  }

  async *#pages(call, path, field, { period, after } = {}) {
    const isExpected = (it) => Array.isArray(it[field]) && "next" in it;
    do {
      const target = this.#target(path, { limit: PAGE_SIZE, period, after });
      const { json } = await call.ask({ method: "GET", target, isExpected });
      yield* json[field];
      after = json.next;
    } while (after !== null);
  }

  #target(path, parameters = {}) {
    const query = String(new URLSearchParams(strings(parameters)));
    const segments = [this.name, ...path].map(encodeURIComponent);
    return `/series/${segments.join("/")}${query && `?${query}`}`;
  }
}

/** Only the text is known of a batch's number, and of the application's. */
function isLater(one, other) {
  if (!one.time || !other.time) return sortsAfter(one.text, other.text);
  return one.period === other.period ? sortsAfter(one.number, other.number) : one.time > other.time;
}

function sortsAfter(one, other) {
  return one.length === other.length ? one > other : one.length > other.length;
}

function documentOf({ void_time: voidTime, void_user: voidUser, ...others }) {
  const given = Object.entries({ ...others, voidTime, voidUser }).filter(([, it]) => it != null);
  return { text: "", number: "0", period: "", reference: "", ...Object.fromEntries(given) };
}

module.exports = { Client, Lock, Sequence, Series, Table, Timestamps, errors };
