// Calls the Node.js library. support/client_drivers.py describes the input and the output.
import { createInterface } from "node:readline";
import { Client } from "../../../clients/node/index.js";

const client = new Client();
const stored = {};
const kept = {};

async function call(action, name, ...args) {
  const { reference, reason, ...given } = Object.fromEntries(args.map((it) => it.split(/=(.*)/s)));
  const series = kept[name] ?? client.series(name);
  if (action === "take") return (await series.take(reference, given)).text;
  if (action === "create") {
    await client.series(name, given).create();
  } else if (action === "store") {
    stored[name] = given.number;
    kept[name] ??= client.series(name, { highest: () => stored[name] });
  } else {
    const { text } = await series.void(reference, reason, given);
    if (given.number) return text;
  }
  return "";
}

function describe(error) {
  if (error instanceof TypeError) return "invalid argument";
  const { code, status = 0, retry, details, message } = error;
  return [code, status, retry, details?.earliest_date, message].join("|").replaceAll("\n", " ");
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(await call(...line.split("|")).catch(describe));
}
