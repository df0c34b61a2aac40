// Numbers the rows of a table in PostgreSQL after their commit. index.d.ts explains the states.
"use strict";

const { once } = process.getBuiltinModule("node:events");
const { UNSET, required } = require("./arguments.js");
const { RETRIED_STATUSES, conflict } = require("./cluster.js");
const { Unavailable } = require("./errors.js");

const FINISH_MS = 2000; // a customer is waiting
const UNFINISHED = ["pending", "canceled"];
// Any other failure may concern the whole series, or the cluster.
const OF_ONE_DOCUMENT = [
  "date-closed", "date-in-future", "date-missing", "date-out-of-order", "invalid-period",
  "invalid-request", "number-as-reference", "other-document", "period-before-migration",
  "period-closed", "void"];
const REPORTED = "ticketd_reported_refusals";
// An internal option of a void: it may call the function for `highest`, which may need the pool.
const HOLDS_NO_CONNECTION = Symbol("holds no connection");

class Table {
  #pool;
  #name;
  #series;
  #isChecked = false;

  constructor(pool, name, series) {
    // A connection would see its own uncommitted rows, and a rollback cannot undo a take or a void.
    if (pool?.totalCount === undefined) throw new TypeError("pass a Pool of pg, not a connection");
    this.#pool = pool;
    this.#name = `"${required("name", name).replaceAll('"', '""').replace(".", '"."')}"`;
    this.#series = series;
  }

  async finish(id) {
    const signal = AbortSignal.timeout(FINISH_MS);
    try {
      // The pool may be exhausted, or the row locked, and pg knows no signals.
      const late = once(signal, "abort").then(() => signal.throwIfAborted());
      return await Promise.race([this.#takeOrVoid(id, signal), late]);
    } catch (error) {
      // The order has committed. After an error, the customer would order again.
      console.warn(`ticketd: row ${id} of ${this.#name} must wait for the job: ${error.message}`);
      return null;
    }
  }

  async finishAll() {
    await this.#warnUnlessGuarded();
    const { rows } = await this.#pool.query(
      `SELECT id FROM ${this.#name} WHERE state = ANY($1) ORDER BY date, id`, [UNFINISHED]);
    const failures = new Map();
    for (const { id } of rows) {
      try {
        await this.#takeOrVoid(id);
      } catch (error) {
        const message = `row ${id} of ${this.#name}: ${error.message}`;
        if (await this.#wasReported(id, error)) console.warn(`ticketd: still refused: ${message}`);
        else failures.set(message, error);
        // In an outage, each further row would wait as long.
        if (error instanceof Unavailable || RETRIED_STATUSES.includes(error.status)) break;
      }
    }
    if (failures.size) throw new AggregateError(failures.values(), [...failures.keys()].join("\n"));
  }

  /** Records a final refusal. A row that waits for a person must not fail each run, which would
   * hide other faults. */
  async #wasReported(id, error) {
    if (!(error.isFromCluster && OF_ONE_DOCUMENT.includes(error.code))) return false;
    try {
      // Even with IF NOT EXISTS, the role would need the right to create tables.
      await this.#pool.query(`DO $$ BEGIN IF to_regclass('${REPORTED}') IS NULL THEN
        CREATE TABLE ${REPORTED} (document text, refusal text, PRIMARY KEY (document, refusal));
        END IF; END $$`);
      const { rowCount } = await this.#pool.query(
        `INSERT INTO ${REPORTED}
         SELECT md5(concat_ws(' ', $1::text, reference, state, to_char(date, 'YYYY-MM-DD'))), $2
         FROM ${this.#name} WHERE id = $3 ON CONFLICT DO NOTHING`, [this.#name, error.code, id]);
      return rowCount === 0;
    } catch (failure) {
      console.warn(`ticketd: cannot note the refusal in the table ${REPORTED}: ${failure.message}`);
      return false;
    }
  }

  async #warnUnlessGuarded() {
    if (this.#isChecked) return;
    const { rowCount } = await this.#pool.query(
      `SELECT FROM pg_trigger WHERE tgrelid = $1::regclass AND tgname = 'ticketd_guard'
       AND tgenabled IN ('O', 'A') AND NOT EXISTS (
         SELECT FROM pg_partition_tree($1::regclass) JOIN pg_trigger ON tgrelid = relid
         WHERE tgname = 'ticketd_guard' AND tgenabled NOT IN ('O', 'A'))`, [this.#name]);
    this.#isChecked = true;
    if (rowCount) return;
    process.emitWarning(`ticketd: the table ${this.#name} has no guard, so any statement can ` +
      "change its numbers. See docs/invoices/guard.md");
  }

  async #takeOrVoid(id, signal) {
    const { rows: [row] } = await this.#pool.query(
      `SELECT reference, to_char(date, 'YYYY-MM-DD') AS date, state, number
       FROM ${this.#name} WHERE id = $1`, [id]);
    if (!row) throw new Error("no such row is committed");
    if (!UNFINISHED.includes(row.state)) return row.state === "issued" ? row.number : null;
    if (!row.reference || UNSET.test(row.reference)) {
      throw conflict("invalid-request", "the row has no reference");
    }
    const { state, text } = await (row.state === "pending"
      ? this.#series.take(row.reference, { date: row.date, signal })
      : this.#series.void(row.reference, "canceled",
        { number: row.number, signal, [HOLDS_NO_CONNECTION]: true }));
    // The job may have stored the same meanwhile. A cancellation must not be undone.
    const { rowCount } = await this.#pool.query(
      `UPDATE ${this.#name} SET state = $1, number = coalesce($2, number)
       WHERE reference = $3 AND state = ANY($4)`,
      [state, text || null, row.reference, [row.state, state]]);
    return rowCount && state === "issued" ? text : null;
  }
}

module.exports = { HOLDS_NO_CONNECTION, Table };
