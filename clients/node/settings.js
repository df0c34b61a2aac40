// Completes the options of a client from the environment.
"use strict";

const { Cluster, DEFAULT_URL } = require("./cluster.js");

function clusterOf(options) {
  const { env } = process;
  if (env.THROWAWAY_TICKETD) return new Cluster([env.THROWAWAY_TICKETD]);
  const [name, text] = variable("NODES");
  const nodes = options.nodes ?? (text || DEFAULT_URL);
  const source = text ? ` (the nodes come from ${name})` : " (TICKETD_NODES is not set)";
  return new Cluster(typeof nodes === "string" ? nodes.split(",") : nodes, {
    source: options.nodes == null ? source : "",
    token: options.token ?? env.TICKETD_TOKEN,
    caFile: options.caFile ?? env.TICKETD_TLS_CA,
    retrySeconds: options.retrySeconds ?? retrySeconds(),
    timeoutSeconds: options.timeoutSeconds,
  });
}

function retrySeconds() {
  const [name, text] = variable("RETRY_SECONDS");
  const seconds = Number(text || 15);
  if (seconds >= 0) return seconds;
  throw new RangeError(`${name} must be a number of seconds, but is '${text}'`);
}

/** Returns the name that counts, and its value. Other programs use the short name too. */
function variable(short) {
  const name = process.env[`TICKETD_${short}`] ? `TICKETD_${short}` : short;
  return [name, process.env[name]];
}

module.exports = { clusterOf };
