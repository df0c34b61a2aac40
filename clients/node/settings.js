// Completes the options of a client from the environment.
"use strict";

const { Cluster, DEFAULT_URL } = require("./cluster.js");

function clusterOf(options) {
  const { env } = process;
  if (env.TICKETD_THROWAWAY) return new Cluster([env.TICKETD_THROWAWAY]);
  const [nodes, source] = options.nodes == null ? defaultNodes() : [options.nodes, ""];
  return new Cluster(typeof nodes === "string" ? nodes.split(",") : nodes, {
    source,
    token: options.token ?? env.TICKETD_TOKEN,
    caFile: options.caFile ?? env.TICKETD_TLS_CA,
    retrySeconds: options.retrySeconds ?? retrySeconds(),
    timeoutSeconds: options.timeoutSeconds,
  });
}

/** Returns the URLs, and a note on their source for messages. */
function defaultNodes() {
  const { env } = process;
  if (env.TICKETD_NODES) return [env.TICKETD_NODES, " (the nodes come from TICKETD_NODES)"];
  return [DEFAULT_URL, " (TICKETD_NODES is not set)"];
}

function retrySeconds() {
  const text = process.env.TICKETD_RETRY_SECONDS;
  const seconds = Number(text || 15);
  if (seconds >= 0) return seconds;
  throw new RangeError(`TICKETD_RETRY_SECONDS must be a number of seconds, but is '${text}'`);
}

module.exports = { clusterOf };
