// Takes a number of a series: node take.mjs SERIES REFERENCE [YYYY-MM-DD [HIGHEST]]
// The reference is a random UUID that you have stored with the document. HIGHEST is the newest
// number that you have stored, so that a series that has fallen behind does not repeat it.
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { text } from "node:stream/consumers";

const nodes = (process.env.NODES ?? "http://127.0.0.1:8000").split(",");
const retrySeconds = Number(process.env.RETRY_SECONDS ?? 15);
const token = process.env.TICKETD_TOKEN?.trim();
const headers = { Accept: "application/json", ...(token && { Authorization: `Bearer ${token}` }) };
const ca = process.env.TICKETD_TLS_CA ? readFileSync(process.env.TICKETD_TLS_CA) : undefined;

// Unlike fetch(), request() accepts a private certificate authority, and follows no redirect.
function put(url) {
  const { request } = url.startsWith("https:") ? https : http;
  const options = { method: "PUT", headers, ca, signal: AbortSignal.timeout(3000) };
  return new Promise((resolve, reject) => request(url, options, resolve).on("error", reject).end());
}

// Asks one node after the other until one decides. After an error, it is safe to call this again.
async function take(series, reference, date, highest) {
  if (!reference) throw new Error("the reference is missing"); // or "undefined" would get a number
  const path = `/series/${encodeURIComponent(series)}/refs/${encodeURIComponent(reference)}`;
  const parameters = Object.entries({ date, highest }).filter(([, value]) => value);
  const query = parameters.length ? `?${new URLSearchParams(parameters)}` : "";
  const deadline = performance.now() + retrySeconds * 1000;
  for (let attempt = 0; ; attempt++) {
    const node = nodes[attempt % nodes.length];
    let failure, refused;
    try {
      const response = await put(node + path + query);
      refused = ![200, 502, 503, 504].includes(response.statusCode);
      const body = await text(response);
      const document = response.statusCode === 200 ? JSON.parse(body) : null;
      if (document?.reference === reference && document.text) return document.text;
      failure = `${response.statusCode} ${body}`;
    } catch (error) {
      failure = error.cause ?? error;
    }
    if (refused || performance.now() > deadline) throw new Error(`${node}: ${failure}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

try {
  console.log(await take(...process.argv.slice(2)));
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}
