// Does the same as lock_driver.py.
import { once } from "node:events";
import { Client } from "../../../clients/node/index.js";

async function hold(name, ttl, wait = Infinity, timeout = undefined) {
  const options = { ttlSeconds: +ttl, waitSeconds: +wait, text: "node" };
  const lock = await new Client({ timeoutSeconds: timeout && +timeout }).lock(name, options);
  console.log(`holds ${lock.number}`);
  lock.lost.addEventListener("abort", () => console.log("lost"));
  while (String(await once(process.stdin, "data")).trim()) {
    console.log(lock.lost.aborted ? "answer: gone" : "answer: held");
  }
  await lock.release();
}

async function watch(name) {
  for await (const holder of new Client().watch(name)) {
    console.log(holder ? `${holder.number} ${holder.text}` : "free");
  }
}

await { hold, watch }[process.argv[2]](...process.argv.slice(3))
  .catch((error) => console.log(`${error.name}: ${error.message}`));
