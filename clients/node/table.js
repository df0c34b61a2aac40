// Numbers the rows of a table in PostgreSQL after their commit. index.d.ts explains the states.
"use strict";

const { once } = require("node:events");
const { required } = require("./arguments.js");
const { RETRIED_STATUSES } = require("./cluster.js");
const { Unavailable } = require("./errors.js");

const FINISH_MS = 2000; // a customer is waiting
const UNFINISHED = ["pending", "canceled"];

class Table {
  #pool;
  #name;
  #series;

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
    const { rows } = await this.#pool.query(
      `SELECT id FROM ${this.#name} WHERE state = ANY($1) ORDER BY date, id`, [UNFINISHED]);
    const failures = new Map();
    for (const { id } of rows) {
      try {
        await this.#takeOrVoid(id);
      } catch (error) {
        failures.set(`row ${id} of ${this.#name}: ${error.message}`, error);
        // In an outage, each further row would wait as long.
        if (error instanceof Unavailable || RETRIED_STATUSES.includes(error.status)) break;
      }
    }
    if (failures.size) throw new AggregateError(failures.values(), [...failures.keys()].join("\n"));
  }

  async #takeOrVoid(id, signal) {
    const { rows: [row] } = await this.#pool.query(
      `SELECT reference, to_char(date, 'YYYY-MM-DD') AS date, state, number
       FROM ${this.#name} WHERE id = $1`, [id]);
    if (!row) throw new Error("no such row is committed");
    if (!UNFINISHED.includes(row.state)) return row.state === "issued" ? row.number : null;
    const { state, text } = await (row.state === "pending"
      ? this.#series.take(row.reference, { date: row.date, signal })
      : this.#series.void(row.reference, "canceled", { signal }));
    // The job may have stored the same meanwhile. A cancellation must not be undone.
    const { rowCount } = await this.#pool.query(
      `UPDATE ${this.#name} SET state = $1, number = coalesce($2, number)
       WHERE reference = $3 AND state = ANY($4)`,
      [state, text || null, row.reference, [row.state, state]]);
    return rowCount && state === "issued" ? text : null;
  }
}

module.exports = { Table };
