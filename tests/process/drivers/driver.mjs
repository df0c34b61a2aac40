// Calls the Node.js library. support/client_drivers.py describes the input and the output.
import { createInterface } from "node:readline";
import { Client } from "../../../clients/node/index.js";

const client = new Client();

async function call(action, name, ...args) {
  const { reference, reason, ...given } = Object.fromEntries(args.map((it) => it.split(/=(.*)/s)));
  if (action === "create") await client.series(name, given).create();
  else if (action === "void") await client.series(name).void(reference, reason, given);
  else return (await client.series(name).take(reference, given)).text;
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
