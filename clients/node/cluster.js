// Sends a request to one node after the other, until one of them decides.
"use strict";

// In an ESM bundle, `require` cannot load the modules of Node.js.
const { readFileSync } = process.getBuiltinModule("node:fs");
const http = process.getBuiltinModule("node:http");
const https = process.getBuiltinModule("node:https");
// Not the global ones, which the tests of an application may replace with fake timers.
const { performance } = process.getBuiltinModule("node:perf_hooks");
const { clearImmediate, clearTimeout, setImmediate, setTimeout } =
  process.getBuiltinModule("node:timers");
const { urlToHttpOptions } = process.getBuiltinModule("node:url");
const errors = require("./errors.js");
const { MAX_TIMER_MS, Slots, firstOf, onAbort } = require("./waits.js");

const LOCAL = /^(localhost|127(\.\d+){3}|\[::1\])$/;
const DEFAULT_URL = "http://127.0.0.1:8000";
const NOT_TICKETD = " (port 8000 does not answer like ticketd. Django's server uses it too: give " +
  "ticketd another --http-port, and set TICKETD_NODES)";
// The pause after a round in which all nodes have failed. It doubles with each round.
const FIRST_PAUSE_MS = 2;
const PAUSE_MS = 100;
// One URL may be a proxy for several nodes, of which one is silent.
const MIN_ATTEMPTS = 3;
const RETRIED_STATUSES = [502, 503, 504];
const REDIRECTS = [301, 307, 308];
// The status for a certificate that fails its check. Proxies such as nginx use it too.
const UNTRUSTED = 495;
const MAX_REPLY_LENGTH = 16 << 20;
// How often a client looks for a ready node earlier in its list, and how long that node may take.
// That time is short, because an attempt to connect keeps the process alive, even after unref().
const MIN_RETURN_MS = 10_000;
const MAX_RETURN_MS = 600_000;
const READY_MS = 1000;
// A node counts as silent if calls are aborted, and it has answered none for this long.
const SILENCE_MS = 100;

/** Keeps idle connections to one URL. It uses no proxy and follows no redirect, so the token goes
 * nowhere else. Messages end with `source`, which names the variable that has the URL. */
class Node {
  #token;
  #transport;
  #agent;
  #checkAgent; // keeps no connection, because the client may be closed during a check
  #address;
  #prefix;
  #headers;

  constructor(url, token, caFile, source) {
    // These messages omit the values, which may be secret.
    this.url = urlOf(url);
    if (!this.url) {
      throw new TypeError(`the URL of a node must look like ${DEFAULT_URL}${source}`);
    }
    if (/[^ -~]/.test(token)) throw new TypeError("the token must be one line of ASCII");
    this.source = source;
    this.#token = token;
    this.#transport = this.url.protocol === "https:" ? https : http;
    if (token && caFile && this.#transport === http && !LOCAL.test(this.url.hostname)) {
      throw new TypeError(`${url} would get the token in plain text, although TICKETD_TLS_CA or ` +
                          `caFile is set: write https${source}`);
    }
    const ca = this.#transport === https && caFile ? readFileSync(caFile) : undefined;
    if (ca && !ca.includes("CERTIFICATE-----")) { // Node.js could trust the usual authorities
      throw new TypeError(`${caFile} has no certificate. TICKETD_TLS_CA or caFile must be PEM`);
    }
    this.#agent = new this.#transport.Agent({ keepAlive: true, ca });
    this.#checkAgent = new this.#transport.Agent({ ca });
    this.#address = urlToHttpOptions(this.url);
    this.#prefix = this.url.pathname.replace(/\/+$/, "");
    this.#headers = {
      Accept: "application/json, application/problem+json",
      ...(token && { Authorization: `Bearer ${token}` }),
    };
  }

  async ask(request, timeoutMs) {
    const sent = performance.now();
    const { status, headers, text } = await this.#exchange(request, timeoutMs);
    const json = objectOf(text);
    if (status === 200 && request.isExpected(json)) {
      return { json, sent, isReplayed: headers["idempotency-replayed"] === "true" };
    }
    // A proxy's page may quote the request.
    let detail = (this.#token ? text.replaceAll(this.#token, "...") : text).slice(0, 500).trim();
    const isDefault = this.url.href.replace("localhost", "127.0.0.1") === `${DEFAULT_URL}/`;
    if (isDefault && !RETRIED_STATUSES.includes(status)) detail += NOT_TICKETD;
    if (status === 200) throw new Error(`unexpected response: ${detail}`);
    throw refusalOf({ detail, ...(json.name && json), status });
  }

  async isReady() {
    try {
      const { status, text } =
        await this.#exchange({ method: "GET", target: "/readyz" }, READY_MS, this.#checkAgent);
      return status === 200 && text === "ok\n";
    } catch {
      return false;
    }
  }

  close() {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket.destroy();
  }

  async #exchange(request, timeoutMs, agent = this.#agent) {
    if (request.signal?.aborted) throw new Error("aborted");
    const sent = this.#transport.request({
      hostname: this.#address.hostname,
      port: this.#address.port,
      agent,
      method: request.method,
      path: this.#prefix + request.target,
      headers: { ...this.#headers }, // tracing libraries add their own
    });
    let timer, forget;
    try {
      return await new Promise((resolve, reject) => {
        timer = limitTime(sent, timeoutMs, () => reject(new Error("timed out")));
        forget = onAbort(request.signal, () => {
          if (request.outlivesSignal && sent.socket && !sent.socket.connecting) {
            timer.unref();
            sent.socket.unref();
          } else {
            reject(new Error("aborted"));
          }
        });
        sent.on("response", (response) => read(response, resolve, reject));
        sent.on("error", reject).end(request.body);
      });
    } catch (error) {
      sent.destroy();
      if (error.code && error.code === sent.socket?.authorizationError) error.isUntrusted = true;
      if (!sent.reusedSocket) throw error;
      this.close(); // a firewall may have dropped the other idle connections too
      if (!["ECONNRESET", "EPIPE"].includes(error.code)) throw error;
    } finally {
      clearTimeout(timer);
      forget();
    }
    return this.#exchange(request, timeoutMs); // the node had closed an idle connection
  }
}

/** Chooses the node with which a request begins: the one that has answered last, until a node
 * earlier in the list is ready again. Requests trigger the search for that node, but do not wait
 * for it. So an idle client sends nothing. */
class Preference {
  index = 0;
  #nodes;
  // Doubles with each return, until one lasts. A ready node may still refuse our requests.
  #intervalMs = MIN_RETURN_MS;
  #searchAt = -Infinity;
  #returnedTo = 0;
  #returnedAt = -Infinity;

  constructor(nodes) {
    this.#nodes = nodes;
  }

  moveTo(index) {
    this.#searchAt = performance.now() + this.#intervalMs;
    this.index = index;
  }

  noteAnswer(index, sent) {
    if (sent < this.#returnedAt) return; // a late reply must not undo the return
    this.index = index;
    if (sent < this.#searchAt) return;
    if (index === this.#returnedTo) this.#intervalMs = MIN_RETURN_MS;
    this.moveTo(index);
    if (index > 0) this.#search(index);
  }

  async #search(end) {
    const ready = await Promise.all(this.#nodes.slice(0, end).map((node) => node.isReady()));
    if (!ready.includes(true)) return;
    this.#intervalMs = Math.min(2 * this.#intervalMs, MAX_RETURN_MS);
    this.#returnedTo = ready.indexOf(true);
    this.#returnedAt = performance.now();
    this.moveTo(this.#returnedTo);
  }
}

/** The failed attempts of one request. Each may concern only its node. */
class Failures {
  count = 0;
  #nodes;
  #refusal; // the first one
  #doubt; // a failure that may have had an effect
  #temporary; // says more than the silence of another node
  #temporaryAt = 0;

  constructor(nodes) {
    this.#nodes = nodes;
  }

  add(error) {
    this.count++;
    if (error instanceof errors.Refusal) {
      this.#refusal ??= error;
      if (error.status >= 500 && error.status !== this.#refusal.status) this.#doubt = error;
      return;
    }
    this.#doubt = error;
    if (error.cause instanceof errors.Refusal && error.cause.code) {
      this.#temporary = error.cause;
      this.#temporaryAt = this.count;
    }
  }

  /** After a refusal, the other nodes get their turn. Another round needs a node that has asked for
   * patience, so that a dead one does not delay the news of a wrong token. */
  throwIfFinal(last, isLate) {
    const endsRound = this.count % this.#nodes === 0;
    if (this.#refusal && endsRound && this.count - this.#temporaryAt >= this.#nodes) {
      throw this.#withDoubt(this.#refusal);
    }
    if (isLate && (endsRound || last instanceof errors.Unavailable)) {
      throw this.#temporary ?? (this.#refusal ? this.#withDoubt(this.#refusal) : last);
    }
  }

  #withDoubt(refusal) {
    if (!this.#doubt) return refusal;
    const detail =
      `${refusal.details.detail}; another attempt may have taken effect: ${this.#doubt.message}`;
    return refusalOf({ ...refusal.details, retry: true, done: "unknown", detail });
  }
}

/** The nodes of one cluster. */
class Cluster {
  firstPolls = new Slots(64);
  overflow = new Slots(1); // for waiters that have found a lock's queue full
  renewals = new Slots(256);
  #calls = new Slots(64);
  #nodes;
  #retrySeconds;
  #preferred;
  #availableAt = -Infinity;
  #abortedSince = -Infinity; // when the first attempt of a run of aborted ones was sent
  #lastFailure = "";

  constructor(urls,
              { source = "", token = "", caFile, retrySeconds = 15, timeoutSeconds = 3 } = {}) {
    if (urls.length === 0) throw new TypeError("the list of nodes is empty");
    if (!(retrySeconds >= 0 && timeoutSeconds > 0)) {
      throw new RangeError(`cannot retry for ${retrySeconds} s, with ${timeoutSeconds} s per node`);
    }
    this.#nodes = urls.map((url) => new Node(String(url).trim(), token.trim(), caFile, source));
    this.size = urls.length;
    this.#preferred = new Preference(this.#nodes);
    this.#retrySeconds = retrySeconds;
    this.timeoutMs = timeoutSeconds * 1000;
  }

  /** `request` has `method` and `target`, and may have `body` and `signal`. Its `isExpected(json)`
   * tells the reply from a proxy's own page, and from the reply to another request. `waitMs` is how
   * long the node may wait on purpose, and `mayBeRedirected` that only the leader may answer.
   * With `skipsQueue`, it needs no slot. With `outlivesSignal`, an attempt that was sent goes on
   * after the abort, but does not keep the process alive.
   * The two limits can only shorten those of the client, and begin with the first slot. Each node
   * is asked once before `retryMs` counts, or a silent one could use up that time. `firstNode`
   * replaces the preferred node, and leaves the preference as it is. */
  async ask(request, { timeoutMs, retryMs = Infinity, firstNode,
                       slots = request.skipsQueue ? null : this.#calls } = {}) {
    const called = performance.now();
    const attempts = retryMs ? Math.max(this.size, MIN_ATTEMPTS) : this.size;
    const preferred = firstNode === undefined ? this.#preferred : null;
    let failures, began;
    let index = firstNode;
    for (let pauseMs = FIRST_PAUSE_MS; ;) {
      request.signal?.throwIfAborted();
      if (slots && !slots.take()) await this.#waitForSlot(slots, request.signal, called);
      const sent = performance.now();
      began ??= sent;
      index ??= this.#preferred.index;
      try {
        const reply = await this.askNode(index, request, timeoutMs);
        preferred?.noteAnswer(index, reply.sent);
        return reply;
      } catch (error) {
        if (error.isFromCluster) throw error;
        index = (index + 1) % this.size;
        const hasFailed = !request.signal?.aborted || (!request.waitMs && this.#isSilent(sent));
        if (hasFailed) preferred?.moveTo(index);
        request.signal?.throwIfAborted();
        failures ??= new Failures(this.size);
        failures.add(error);
        const limitMs = Math.min(failures.count >= attempts ? retryMs : Infinity,
                                 this.#retrySeconds * 1000);
        failures.throwIfFinal(error, performance.now() - began >= limitMs);
      } finally {
        slots?.release();
      }
      if (failures.count % this.size === 0) {
        await firstOf([], pauseMs, request.signal);
        pauseMs = Math.min(2 * pauseMs, PAUSE_MS);
      }
    }
  }

  /** Call this after an abort. One that comes early says nothing about the node, but callers with
   * short timeouts must still leave a silent one. */
  #isSilent(sent) {
    if (this.#abortedSince <= this.#availableAt) this.#abortedSince = sent;
    return performance.now() - Math.max(this.#abortedSince, this.#availableAt) >= SILENCE_MS;
  }

  /** Throws after a long outage. Otherwise each call of a long queue would wait for the same silent
   * nodes in its turn. */
  async #waitForSlot(slots, signal, called) {
    await slots.wait(signal);
    const ms = Math.max(this.#retrySeconds * 1000, this.size * this.timeoutMs);
    if (performance.now() - Math.max(called, this.#availableAt) < ms) return;
    slots.release();
    throw new errors.Unavailable(`no node was available for ${ms / 1000} s: ${this.#lastFailure}`);
  }

  /** Makes one attempt. Throws Unavailable if the same node may soon do better. */
  async askNode(index, request, timeoutMs = Infinity) {
    const node = this.#nodes[index];
    try {
      const limitMs = Math.min(timeoutMs, this.timeoutMs) + (request.waitMs ?? 0);
      const reply = await node.ask(request, limitMs);
      this.#availableAt = performance.now();
      reply.node = index;
      return reply;
    } catch (cause) {
      const isRetried = RETRIED_STATUSES.includes(cause.status) ||
        (request.mayBeRedirected && REDIRECTS.includes(cause.status));
      if (cause instanceof errors.Refusal && !isRetried) {
        this.#availableAt = performance.now();
        throw cause;
      }
      this.#lastFailure = `${node.url.origin}: ${cause.message || cause.code}${node.source}`;
      // After a first response the CA file is right, and the URL may lead to other nodes too.
      if (cause.isUntrusted && this.#availableAt === -Infinity) {
        const detail = `${this.#lastFailure}. Check TICKETD_TLS_CA or caFile`;
        throw refusalOf({ status: UNTRUSTED, detail });
      }
      throw new errors.Unavailable(this.#lastFailure, { cause });
    }
  }

  /** Yields the indexes of the nodes in turn, without end. */
  *rotation() {
    for (let index = this.#preferred.index; ; index++) yield index % this.size;
  }

  close() {
    for (const node of this.#nodes) node.close();
  }
}

/** Blames the node only for its own delays, and not for those of a busy event loop: each step of
 * connecting gets the whole time, and input is read before `expire` is called. Returns the
 * timer. */
function limitTime(request, timeoutMs, expire) {
  let lastLook;
  const timer = setTimeout(() => { lastLook = setImmediate(expire); },
                           Math.min(timeoutMs, MAX_TIMER_MS));
  const restart = () => {
    clearImmediate(lastLook);
    timer.refresh();
  };
  request.once("socket", (socket) => {
    restart();
    if (!socket.connecting) return;
    for (const step of ["lookup", "connect", "secureConnect"]) socket.once(step, restart);
  });
  return timer;
}

/** Returns null unless a request can be sent to the URL. */
function urlOf(text) {
  const url = URL.parse(text);
  return /^https?:\/\/(?!\/)[^\s@?#]+$/.test(text) && url?.port !== "0" ? url : null;
}

function read(response, resolve, reject) {
  const chunks = [];
  let length = 0;
  response.on("error", reject).on("data", (chunk) => {
    chunks.push(chunk);
    length += chunk.length;
    if (length > MAX_REPLY_LENGTH) reject(new Error("the response is too long"));
  }).on("end", () => {
    const text = (chunks.length === 1 ? chunks[0] : Buffer.concat(chunks)).toString();
    resolve({ status: response.statusCode, headers: response.headers, text });
  });
}

function objectOf(text) {
  try {
    return Object(JSON.parse(text));
  } catch {
    return {};
  }
}

/** Returns a plain Refusal if the name is newer than this library. */
function refusalOf(details) {
  const Named = errors[`-${details.name}`.replace(/-(.)/g, (_, letter) => letter.toUpperCase())];
  return new (Named?.prototype instanceof errors.Refusal ? Named : errors.Refusal)(details);
}

/** Returns a refusal that the library has found by itself. */
function conflict(name, detail, values) {
  return refusalOf({ status: 409, name, detail, manual: `docs/errors.md#${name}`, ...values });
}

/** Promises of the clusters that ticketd/testing runs. All clients use the last one. */
const replacements = [];

module.exports =
  { Cluster, DEFAULT_URL, PAUSE_MS, RETRIED_STATUSES, conflict, refusalOf, replacements };
