// Takes numbers inside a transaction of PostgreSQL. `ticketd-claims sql` prints the rules.
//
// Steps: reserve, take, confirm. The claim comes last, so a failed take has nothing to undo.
// A savepoint could not undo it safely: it would also undo all that the application sent meanwhile.
"use strict";

const { only, strings } = require("./arguments.js");
const errors = require("./errors.js");

const NO_TRANSACTION =
  "a claim needs a transaction. Pass the connection that has sent BEGIN, and not a pool";
const USAGE = "pass a function that runs one statement in your transaction, and returns its rows";
const TOO_OLD = "the claims of this database are missing or too old, or this role may not use " +
  "them. Run: ticketd-claims install, and grant the rights that docs/invoices/claims.md lists";

// The transaction's id, and whether the role can use format 2. A restored dump of format 1 leaves
// the functions, but takes away the fifth column, taken_as.
const INSPECT = `SELECT json_build_array(pg_current_xact_id()::text,
  has_function_privilege(to_regprocedure('ticketd.reserve(jsonb)'), 'EXECUTE') AND
  has_column_privilege(to_regclass('ticketd.claims'), int2 '5', 'INSERT'))::text AS result`;

async function take(connection, series, options = {}) {
  const { draft, ...others } = only(options, "draft", "date", "period", "highest", "signal");
  const drafts = [strings({ draft, date: others.date, period: others.period })];
  const [document] = await new Transaction(connection).take(series.name, drafts,
    async ([{ reference }]) => [await series.take(reference, others)]);
  return document;
}

async function takeMany(connection, series, drafts, options = {}) {
  const listed = [...drafts].map((draft) => strings(only(draft, "draft", "date", "period")));
  return new Transaction(connection).take(series.name, listed, async (takes) => {
    const texts = await series.takeMany(takes, options);
    return takes.map(({ reference }, index) => ({ reference, text: texts[index] }));
  });
}

/** A take with another period needs another reference, so the period is part of the key. */
function keyAndDate({ draft, date, period }) {
  return [draft == null ? null : JSON.stringify([draft, period]), date];
}

/** Placeholders differ between drivers. Hexadecimal digits mean the same to all of them. */
function call(name, argument) {
  const digits = Buffer.from(JSON.stringify(argument)).toString("hex");
  const json = `convert_from(decode('${digits}', 'hex'), 'UTF8')::jsonb`;
  return `SELECT ticketd.${name}(${json})::text AS result`;
}

/** Returns the only column of a row, which is an object, an array, or just the value. */
function valueOf(row) {
  if (Array.isArray(row)) return row[0];
  return row !== null && typeof row === "object" ? row.result : row;
}

/** A person may have voided the number of an earlier attempt. Throws any other error. */
function indexOfVoid(error) {
  if (!(error instanceof errors.Void)) throw error;
  return Number(error.details.index ?? 0);
}

/** Carries out one take. */
class Transaction {
  #run;
  #hasQuery; // such callers expect the driver's own errors

  constructor(connection) {
    this.#hasQuery = typeof connection?.query === "function";
    if (!this.#hasQuery && typeof connection !== "function") throw new TypeError(USAGE);
    this.#run = async (text, ...values) =>
      (this.#hasQuery ? connection.query(text, ...values) : connection(text));
  }

  async take(series, drafts, send) {
    const [transaction, hasFormat2] = await this.#result(INSPECT);
    if (!hasFormat2) throw new errors.TicketdError(TOO_OLD);
    // `numbers` has the number of each reserved reference, or "" if it has none to use.
    const state = { transaction, series, numbers: {} };
    const takes = await this.#reserve(state, drafts);
    const claimed = new Set();
    let mayHaveClaims = false;
    try {
      for (;;) {
        let lost;
        const documents = await send(takes).catch((error) => { lost = [indexOfVoid(error)]; });
        if (documents) {
          for (const { reference, text } of documents) state.numbers[reference] = text;
          mayHaveClaims = true;
          for (const each of await this.#result(call("confirm", state))) claimed.add(each);
          mayHaveClaims = claimed.size > 0;
          // Another take for the same draft may have been faster.
          lost = [...takes.keys()].filter((index) => !claimed.has(takes[index].reference));
          if (lost.length === 0) return documents;
        }
        const others = await this.#reserve(state, lost.map((index) => drafts[index]));
        for (const [position, index] of lost.entries()) takes[index] = others[position];
      }
    } catch (error) {
      // The caller could catch the error, and commit the claims.
      if (mayHaveClaims) await this.#run(call("abort_if_claimed", state)).catch(() => {});
      throw error;
    }
  }

  async #reserve(state, drafts) {
    const keys = drafts.map(keyAndDate);
    const result = await this.#result(call("reserve", { ...state, drafts: keys }));
    if (result.code) await this.#fail(result);
    for (const reference of result.references) state.numbers[reference] = "";
    return drafts.map(({ date, period }, index) =>
      ({ reference: result.references[index], date, period }));
  }

  async #result(statement) {
    const reply = await this.#run(statement, []);
    const text = valueOf((reply?.rows ?? reply)?.[0]);
    if (text === null) throw new errors.TicketdError(NO_TRANSACTION);
    if (typeof text !== "string" || typeof reply === "string") throw new TypeError(USAGE);
    return JSON.parse(text);
  }

  async #fail(error) {
    if (this.#hasQuery) {
      // Each text has two statements, so that no other one can succeed within the savepoint.
      await this.#run(`SAVEPOINT ticketd_error; ${call("fail", error)}`).finally(() =>
        this.#run("ROLLBACK TO ticketd_error; RELEASE ticketd_error").catch(() => {}));
    } else if (error.code.startsWith("40")) { // only the driver's own error makes an ORM try again
      await this.#run(call("fail", error));
    }
    throw new errors.TicketdError(
      `PostgreSQL has refused the claim: ${error.message} (${error.code}) ${error.hint}`.trim());
  }
}

module.exports = { take, takeMany };
