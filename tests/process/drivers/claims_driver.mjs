// The twin of support/claim_drivers.py for Node.js. Reads a case from each line, and prints its
// outcomes. To have the job run, it prints "job", and waits for a line.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import claims from "../../../clients/node/claims.js";
import { Client } from "../../../clients/node/index.js";

const require = createRequire(new URL("../../../build/npm/", import.meta.url));
const lines = createInterface(process.stdin)[Symbol.asyncIterator]();
const client = new Client();
const pool = new (require("pg").Pool)();
const knex = require("knex")({ client: "pg", connection: {} });
const drizzle = require("drizzle-orm/node-postgres").drizzle(pool);
const postgres = require("postgres").default({ onnotice() {} });

// For each driver: its pool, and a function that does work in a transaction.
const DRIVERS = {
  "pg": [pool, async (work) => {
    const connection = await pool.connect();
    await connection.query("BEGIN");
    await work(connection);
    await connection.query("COMMIT");
    connection.release();
  }],
  "Knex": [knex, (work) => knex.transaction(work)],
  "Drizzle": [drizzle, (work) => drizzle.transaction(work)],
  "Postgres.js": [postgres, (work) => postgres.begin(work)],
};

async function play(database, { argument, name, format, steps }, outcomes) {
  const adapter = () => Function("client", "transaction", `return ${argument}`)(database, database);
  const run = async (text) => (adapter().query ? adapter().query(text) : adapter()(text));

  async function take({ drafts, meanwhile, is_lost: isLost }) {
    const series = client.series(name, { format });
    const method = drafts.length === 1 ? "take" : "takeMany";
    const send = series[method].bind(series);
    series[method] = (...given) => send(...given).finally(async () => {
      for (const step of meanwhile.splice(0)) await perform(step);
      if (isLost) throw new Error("the reply is lost");
    });
    const taken = await claims[method](adapter(), series, drafts.length === 1 ? drafts[0] : drafts);
    for (const { text, reference } of [taken].flat()) {
      await run(`INSERT INTO invoices VALUES ('${text}', '${reference}')`);
    }
    return [taken].flat().map(({ text }) => text).join(" ");
  }

  async function perform(step) {
    if (step === "job") {
      console.log('"job"');
      await lines.next();
    } else if (typeof step === "string") await run(step);
    else if (Array.isArray(step)) await Promise.all(step.map(perform));
    else outcomes.push(await take(step).catch((error) => `${error.name}: ${error.message}`));
  }
  for (const step of steps) await perform(step);
}

for await (const line of lines) {
  const given = JSON.parse(line);
  const [outside, inTransaction] = DRIVERS[given.driver];
  const outcomes = [];
  const work = (database) => play(database, given, outcomes);
  await (given.has_transaction ? inTransaction(work) : work(outside));
  console.log(JSON.stringify(outcomes));
}
process.exit();
