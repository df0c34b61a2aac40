// Numbers after the commit. clients_manual_test.py runs this where the library and pg are installed.
import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { Client, Table, errors } from "ticketd";

/** Rows 1 to 3 are pending, and 4 is a draft. The time of finish() ends only at `clock.abort()`. */
async function prepare(t) {
  const pool = new pg.Pool({ max: 1, options: "-c DateStyle=German" });
  t.after(() => pool.end());
  await pool.query(`DROP TABLE IF EXISTS "Bills"; CREATE TABLE "Bills" (LIKE invoices INCLUDING ALL);
    INSERT INTO "Bills" (id, date, state) SELECT generate_series(1, 3), '2020-01-02', 'pending';
    INSERT INTO "Bills" (id) VALUES (4)`);
  const series = new Client().series(t.name, { format: "{number}" });
  const clock = new AbortController();
  t.mock.method(AbortSignal, "timeout", () => clock.signal);
  return {
    pool, series, clock,
    table: new Table(pool, "public.Bills", series),
    warnings: t.mock.method(console, "warn", () => {}).mock,
    set: (id, change) => pool.query(`UPDATE "Bills" SET ${change} WHERE id = ${id}`),
    stored: async () => (await pool.query('SELECT * FROM "Bills" ORDER BY id')).rows
      .map((row) => `${row.state} ${row.number}`).join(", "),
  };
}

test("finish and the job lead from each state to the right one, and can be repeated", async (t) => {
  const { table, series, pool, warnings } = await prepare(t);
  const date = "2020-01-02";
  let id = 4;
  await series.create();
  for (const isJob of [false, true]) {
    // The state of a row, what has happened to its number, and the state in which it must end.
    for (const [state, past, end] of [
      ["draft", "", "draft"], ["pending", "", "issued"], ["pending", "taken", "issued"],
      ["issued", "taken stored", "issued"], ["canceled", "", "void"], ["canceled", "taken", "void"],
      ["canceled", "taken stored", "void"], ["canceled", "taken stored voided", "void"],
      ["void", "voided", "void"], ["void", "taken stored voided", "void"]]) {
      const reference = `123e4567-e89b-42d3-a456-${String(id).padStart(12, "0")}`;
      const taken = past.includes("taken") && await series.take(reference, { date });
      if (past.includes("voided")) await series.void(reference, "canceled");
      await pool.query(
        'INSERT INTO "Bills" (id, reference, date, state, number) VALUES ($1, $2, $3, $4, $5)',
        [++id, reference, date, state, past.includes("stored") ? taken.text : null]);
      for (const time of ["first", "second"]) {
        const results = await Promise.all([id, id].map((it) =>
          (isJob ? table.finishAll() : table.finish(it))));
        const line = await series.lookup(reference);
        const { rows: [row] } = await pool.query('SELECT * FROM "Bills" WHERE id = $1', [id]);
        assert.deepEqual([row.state, line?.state ?? "draft", row.number],
          [end, end, line?.text || null], `${state}, ${past}, ${time} time`);
        if (row.number) assert.equal(line.date, date);
        if (!isJob) assert.deepEqual(results, Array(2).fill(end === "issued" ? row.number : null));
      }
    }
  }
  assert.equal(warnings.calls.length, 0);
});

test("finish changes no other row, even without an id", async (t) => {
  const { table, stored } = await prepare(t);
  assert.deepEqual(await Promise.all([2, 5, null, undefined].map((id) => table.finish(id))),
    ["1", null, null, null]);
  assert.equal(await stored(), "pending null, issued 1, pending null, draft null");
});

test("a cancellation during the take wins", async (t) => {
  const { table, series, set, stored } = await prepare(t);
  const take = series.take.bind(series);
  series.take = (...given) => set(1, "state = 'canceled'").then(() => take(...given));
  assert.equal(await table.finish(1), null);
  series.take = take;
  await table.finishAll();
  assert.equal(await stored(), "void 1, issued 2, issued 3, draft null");
  assert.equal((await series.lookupNumber("1")).state, "void");
});

test("a cancellation waits while the register lacks the row's number", async (t) => {
  const { table, series, set, stored } = await prepare(t);
  await series.create();
  await set(1, "state = 'canceled', number = '7'");
  for (let run = 0; run < 2; run++) await assert.rejects(table.finishAll(), /row 1 .* is behind/);
  assert.match(await stored(), /^canceled 7,/);
});

test("a cancellation without a number checks the function for highest", async (t) => {
  const { pool, series, set, stored } = await prepare(t);
  const highest = t.mock.fn(async () => (await pool.query("SELECT '1' AS max")).rows[0].max);
  const table = new Table(pool, "Bills", new Client().series(series.name, { highest }));
  await series.create();
  await set(1, "state = 'canceled'");
  await table.finish(1);
  assert.match(await stored(), /^canceled null,/);
  await new Table(pool, "Bills", series).finish(2);
  await set(2, "state = 'canceled'");
  for (const id of [1, 2]) await table.finish(id);
  assert.match(await stored(), /^void null, void 1,/);
  assert.equal(highest.mock.calls.length, 2);
});

test("the job warns once of a table without a guard", async (t) => {
  const { table, pool, series } = await prepare(t);
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  await table.finishAll();
  await table.finishAll();
  await pool.query(`SELECT ticketd.guard('"Bills"')`);
  await new Table(pool, "Bills", series).finishAll();
  assert.equal(mock.calls.length, 1);
  assert.match(mock.calls[0].arguments[0], /"public"."Bills" has no guard/);
});

test("the job warns of a guard that does not fire in the table or in a partition", async (t) => {
  const { pool, series } = await prepare(t);
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  await pool.query(`
    CREATE TABLE split (LIKE "Bills", UNIQUE (date, number), UNIQUE (date, reference))
      PARTITION BY RANGE (date);
    CREATE TABLE part PARTITION OF split DEFAULT;
    SELECT ticketd.guard('"Bills"'), ticketd.guard('split', series => '{date}')`);
  for (const [name, changed] of [["Bills", "Bills"], ["split", "part"]]) {
    for (const [change, count] of [["ENABLE ALWAYS", 0], ["ENABLE REPLICA", 1], ["DISABLE", 1]]) {
      const before = mock.calls.length;
      await pool.query(`ALTER TABLE "${changed}" ${change} TRIGGER ticketd_guard`);
      await new Table(pool, name, series).finishAll();
      assert.equal(mock.calls.length - before, count, `${change} in ${changed}`);
    }
  }
});

test("the job goes by date, and reports a refused row at its end", async (t) => {
  const { table, set, stored } = await prepare(t);
  await set(1, "date = '1800-01-01'");
  await set(3, "date = '2020-01-01'");
  await assert.rejects(table.finishAll(), /AggregateError: row 1 of /);
  assert.equal(await stored(), "pending null, issued 2, issued 1, draft null");
});

test("a refused row fails the job once, and is listed until it is settled", async (t) => {
  const { table, series, pool, set, stored, warnings } = await prepare(t);
  for (const date of ["1800-01-01", "1801-01-01"]) {
    await set(1, `date = '${date}'`);
    await assert.rejects(table.finishAll(), /row 1 of /);
    await new Table(pool, "public.Bills", series).finishAll();
    assert.match(warnings.calls.at(-1).arguments[0], /still refused: row 1 of /);
  }
  await set(1, "date = '2020-01-02'");
  await table.finishAll();
  assert.equal(warnings.calls.length, 2);
  assert.match(await stored(), /^issued 3,/);
});

test("a row whose reference was never set fails the job once", async (t) => {
  const { table, set, stored } = await prepare(t);
  await set(1, "reference = '00000000-0000-0000-0000-000000000000'");
  await assert.rejects(table.finishAll(), /row 1 .*no reference/);
  await table.finishAll();
  assert.match(await stored(), /^pending null, issued /);
});

test("in an outage, the job fails at its first row, and finish only warns", async (t) => {
  const { table, series, warnings, stored } = await prepare(t);
  for (const error of [new errors.Unavailable("down"), new errors.NoLeader({ status: 503 })]) {
    series.take = () => Promise.reject(error);
    await assert.rejects(table.finishAll(), { errors: [error] });
    assert.equal(await table.finish(1), null);
  }
  assert.equal(warnings.calls.length, 2);
  delete series.take;
  await table.finishAll();
  assert.equal(await stored(), "issued 1, issued 2, issued 3, draft null");
});

test("finish gives up on an exhausted pool, and a connection is no pool", async (t) => {
  const { table, series, pool, clock } = await prepare(t);
  const db = await pool.connect();
  try {
    assert.throws(() => new Table(db, "Bills", series), /pass a Pool/);
    const finished = table.finish(1);
    clock.abort();
    assert.equal(await finished, null);
  } finally {
    db.release();
  }
  t.mock.method(AbortSignal, "timeout", () => new AbortController().signal);
  assert.equal(await table.finish(2), "1");
});
