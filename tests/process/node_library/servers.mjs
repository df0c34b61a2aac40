// Servers that run until the end of a test.
import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import { setTimeout } from "node:timers/promises";
import { Client } from "../../../clients/node/index.js";

export async function serve(t, handler) {
  const server = http.createServer(handler).listen(0, "127.0.0.1");
  t.after(() => server.close());
  t.after(() => server.closeAllConnections());
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

/** Passes the requests of its `client` to the node, and lists their `queries`. */
export async function proxy(t) {
  const link = { queries: [], beforeReply() {} };
  const nodes = await serve(t, ({ method, url, headers }, response) => {
    http.request(new URL(url, process.env.TICKETD_NODES), { method, headers }, async (reply) => {
      link.queries.push(url.split("?")[1]);
      await link.beforeReply();
      reply.pipe(response.writeHead(reply.statusCode));
    }).end();
  });
  link.client = new Client({ nodes, timeoutSeconds: 60, retrySeconds: 0 });
  return link;
}

export async function until(condition) {
  const deadline = Date.now() + 20_000;
  while (!await condition()) {
    assert.ok(Date.now() < deadline, `timed out waiting for ${condition}`);
    await setTimeout(10);
  }
}
