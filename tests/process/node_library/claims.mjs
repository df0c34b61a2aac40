// Claims from Node.js. clients_manual_test.py runs this where the library and pg are installed.
import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { Client, errors } from "ticketd";
import { take, takeMany } from "ticketd/claims";

const date = "2020-01-02";

async function begin(t, format = "{number}") {
  const db = new pg.Client();
  await db.connect();
  t.after(() => db.end());
  await db.query("BEGIN");
  return [db, new Client().series(t.name, { format })];
}

async function commit(db, { name }) {
  await db.query("COMMIT");
  const { rows } = await db.query("SELECT reference FROM ticketd.claims WHERE series = $1", [name]);
  return rows.map((row) => row.reference);
}

test("only the same draft, date and period get a number again", async (t) => {
  const [db, series] = await begin(t, "{period}-{number}");
  const texts = [];
  for (const other of [{}, {}, { period: "b" }, { date: null }, { draft: null }, { draft: null }]) {
    texts.push((await take(db, series, { draft: 0, date, period: "a", ...other })).text);
    await db.query("ROLLBACK; BEGIN");
  }
  assert.deepEqual(texts, ["a-1", "a-1", "b-1", "a-2", "a-3", "a-4"]);
});

test("rows may be arrays or plain values", async (t) => {
  const [db, series] = await begin(t);
  const arrays = async (text) => (await db.query({ text, rowMode: "array" })).rows;
  const values = async (text) => (await arrays(text)).flat();
  await assert.rejects(take(async (text) => (await values(text))[0], series), /returns its rows/);
  const taken = [await take(arrays, series), await take(values, series)];
  assert.deepEqual((await commit(db, series)).sort(), taken.map((it) => it.reference).sort());
  await assert.rejects(take(values, series), /needs a transaction/);
});

test("a draft whose number was voided gets a new one", async (t) => {
  const [db, series] = await begin(t);
  const drafts = [{ draft: 1, date }, { draft: 2n }, { draft: '"{3},' }];
  const first = await takeMany(db, series, drafts);
  await db.query("ROLLBACK; BEGIN");
  await series.void(first[1].reference, "by a person");
  assert.equal((await take(db, series, { draft: 2 })).text, "4");
  await db.query("ROLLBACK; BEGIN");
  assert.deepEqual((await takeMany(db, series, drafts)).map((it) => it.text), ["1", "4", "3"]);
  assert.deepEqual(await takeMany(db, series, []), []);
});

test("a batch gets past any number of voids", async (t) => {
  const [db, series] = await begin(t, "{period}-{number}");
  const drafts = [..."xyz"].map((period, draft) => ({ draft, period, date: `202${draft}-01-02` }));
  for (const number of [1, 2, 3]) {
    const taken = await takeMany(db, series, drafts);
    assert.deepEqual(taken.map((it) => it.text), [`x-${number}`, "y-1", `z-${number}`]);
    await db.query("ROLLBACK; BEGIN");
    for (const index of [0, 2]) {
      assert.equal((await series.void(taken[index].reference, "why")).date, drafts[index].date);
    }
  }
});

test("takes on two connections may overlap", async (t) => {
  const both = [await begin(t), await begin(t)];
  const taken = await Promise.all(both.map(([db, series]) => take(db, series)));
  assert.deepEqual(taken.map((it) => it.text).sort(), ["1", "2"]);
});

test("the claim of a failed take does not commit", async (t) => {
  const [db, series] = await begin(t, "{year}-{number}");
  const { reference } = await take(db, series, { date });
  await assert.rejects(take(db, series), errors.DateMissing);
  await assert.rejects(take(db, series, { date: "no date" }), pg.DatabaseError);
  await assert.rejects(take(db, series, { date: new Date() }), TypeError);
  await assert.rejects(take(db, series, { date, signal: AbortSignal.abort() }), /abort/);
  const later = await take(db, series, { date });
  await assert.rejects(takeMany(db, series, [{ date }], { highest: "2020-7" }),
    errors.RegisterBehind);
  assert.deepEqual((await commit(db, series)).sort(), [reference, later.reference].sort());
});

test("a take sends highest, and says what is missing", async (t) => {
  const [db, series] = await begin(t);
  await assert.rejects(take(db, series, { highest: "7" }), errors.RegisterBehind);
  await assert.rejects(take(db, series, { draft: {} }), /draft must be/);
  await assert.rejects(take(new pg.Pool({ allowExitOnIdle: true }), series), /not a pool/);
  await db.query("DROP SCHEMA ticketd CASCADE");
  await assert.rejects(take(db, series), /ticketd-claims install/);
});

test("takes that are rolled back, or have no transaction, leave no claim", async (t) => {
  const [db, series] = await begin(t);
  await Promise.all([take(db, series), take(db, series)]);
  await db.query("ROLLBACK");
  await assert.rejects(take(db, series), /sent BEGIN/);
  assert.deepEqual(await commit(db, series), []);
});

test("a batch that needs two rounds commits no claim, wherever it fails", async (t) => {
  const [db] = await begin(t);
  const client = new Client();
  for (let position = 0; ; position++) {
    const series = client.series(`two rounds ${position}`, { format: "{number}" });
    const send = series.takeMany.bind(series);
    let steps = 0;
    let faster;
    const step = (result) => (steps++ === position ? Promise.reject(new Error("down")) : result);
    series.takeMany = async (takes) => {
      faster ??= (await take(db, series, { draft: 2 })).reference;
      return step(await send(takes));
    };
    const run = (text) => db.query(text).then(step);
    const taken = await takeMany(run, series, [{ draft: 1 }, { draft: 2 }])
      .catch((error) => assert.equal(error.message, "down"));
    if (taken) return assert.deepEqual(taken.map((it) => it.text), ["2", "3"]);
    assert.deepEqual((await commit(db, series)).filter((it) => it !== faster), [], series.name);
    await db.query("BEGIN");
  }
});

test("a take that the driver fails after its claim aborts the transaction", async (t) => {
  const [db, series] = await begin(t);
  await assert.rejects(take(async (text) => {
    const reply = await db.query(text);
    if (text.includes("confirm")) throw new Error("the driver has timed out");
    return reply;
  }, series), /timed out/);
  assert.deepEqual(await commit(db, series), []);
});
