// Sends a request to one node after the other, until one of them decides.
"use strict";

const { readFileSync } = require("node:fs");
const http = require("node:http");
const https = require("node:https");
// Not the global ones, which the tests of an application may replace with fake timers.
const { performance } = require("node:perf_hooks");
const { clearTimeout, setTimeout } = require("node:timers");
const errors = require("./errors.js");

const PAUSE_MS = 100;
const RETRIED_STATUSES = [502, 503, 504];
const MAX_REPLY_LENGTH = 16 << 20;

/** Keeps idle connections to one URL. It uses no proxy and follows no redirect, so the token goes
 * nowhere else. */
class Node {
  #token;
  #transport;
  #agent;

  constructor(url, token, caFile) {
    // These messages omit the values, which may be secret.
    if (!/^https?:\/\/[^\s@?#]+$/.test(url)) {
      throw new TypeError("the URL of a node must look like http://127.0.0.1:8000");
    }
    if (/[^ -~]/.test(token)) throw new TypeError("the token must be one line of ASCII");
    this.url = new URL(url);
    this.#token = token;
    this.#transport = this.url.protocol === "https:" ? https : http;
    const ca = this.#transport === https && caFile ? readFileSync(caFile) : undefined;
    this.#agent = new this.#transport.Agent({ keepAlive: true, ca });
  }

  async ask(request, timeoutSeconds) {
    const { status, headers, text } = await this.#exchange(request, timeoutSeconds);
    const json = objectOf(text);
    if (status === 200 && request.isExpected(json)) {
      return { json, isReplayed: headers["idempotency-replayed"] === "true" };
    }
    // A proxy's page may quote the request.
    const detail = (this.#token ? text.replaceAll(this.#token, "...") : text).slice(0, 500).trim();
    if (status === 200) throw new Error(`unexpected response: ${detail}`);
    throw refusalOf({ detail, ...(json.name && json), status });
  }

  close() {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket.destroy();
  }

  async #exchange(request, timeoutSeconds) {
    const sent = this.#transport.request(this.url, {
      method: request.method,
      path: this.url.pathname.replace(/\/+$/, "") + request.target,
      agent: this.#agent,
      headers: {
        Accept: "application/json, application/problem+json",
        ...(this.#token && { Authorization: `Bearer ${this.#token}` }),
      },
    });
    let timer, abort;
    try {
      return await new Promise((resolve, reject) => {
        timer = setTimeout(() => reject(new Error("timed out")), timeoutSeconds * 1000);
        abort = () => reject(new Error("aborted"));
        request.signal?.addEventListener("abort", abort);
        sent.on("response", (response) => read(response).then(resolve, reject));
        sent.on("error", reject).end(request.body);
      });
    } catch (error) {
      sent.destroy();
      if (!sent.reusedSocket || !["ECONNRESET", "EPIPE"].includes(error.code)) throw error;
    } finally {
      clearTimeout(timer);
      request.signal?.removeEventListener("abort", abort);
    }
    return this.#exchange(request, timeoutSeconds); // the node had closed an idle connection
  }
}

/** The nodes of one cluster. A request begins with the node that has answered last. */
class Cluster {
  #nodes;
  #retrySeconds;
  #timeoutSeconds;
  #preferred = 0;

  constructor(urls, { token = "", caFile, retrySeconds = 15, timeoutSeconds = 3 } = {}) {
    if (urls.length === 0) throw new TypeError("the list of nodes is empty");
    if (!(retrySeconds >= 0 && timeoutSeconds > 0)) {
      throw new RangeError(`cannot retry for ${retrySeconds} s, with ${timeoutSeconds} s per node`);
    }
    this.#nodes = urls.map((url) => new Node(String(url).trim(), token.trim(), caFile));
    this.#retrySeconds = retrySeconds;
    this.#timeoutSeconds = timeoutSeconds;
  }

  /** `request` has `method` and `target`, and may have `body` and `signal`. Its `isExpected(json)`
   * tells the reply from a proxy's own page, and from the reply to another request. */
  async ask(request) {
    const deadline = performance.now() + this.#retrySeconds * 1000;
    let named; // says more than the silence of another node
    let index = this.#preferred;
    for (;;) {
      request.signal?.throwIfAborted();
      const node = this.#nodes[index];
      try {
        const reply = await node.ask(request, this.#timeoutSeconds);
        this.#preferred = index;
        return reply;
      } catch (cause) {
        if (cause instanceof errors.Refusal) {
          if (!RETRIED_STATUSES.includes(cause.status)) throw cause;
          if (cause.code) named = cause;
        } else {
          node.close(); // a firewall may have dropped the idle connections too
        }
        // Also after an abort, or callers with short timeouts would never leave a silent node.
        this.#preferred = index = (index + 1) % this.#nodes.length;
        request.signal?.throwIfAborted();
        if (performance.now() >= deadline) {
          const message = `${node.url.origin}: ${cause.message || cause.code}`;
          throw named ?? new errors.Unavailable(message, { cause });
        }
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }

  close() {
    for (const node of this.#nodes) node.close();
  }
}

async function read(response) {
  let text = "";
  for await (const chunk of response.setEncoding("utf8")) {
    text += chunk;
    if (text.length > MAX_REPLY_LENGTH) throw new Error("the response is too long");
  }
  return { status: response.statusCode, headers: response.headers, text };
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

/** Promises of the clusters that ticketd/testing runs. All clients use the last one. */
const replacements = [];

module.exports = { Cluster, RETRIED_STATUSES, replacements };
