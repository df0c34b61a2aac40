// Takes numbers inside a transaction of PostgreSQL. `ticketd-claims sql` prints the rules.
//
// The steps are: reserve, take, claim. The claim comes last, so a failed take has nothing to undo.
// A savepoint could not undo it safely: it would also undo all that the application sent meanwhile.
"use strict";

const { only, strings } = require("./arguments.js");
const { randomUUID } = require("./builtins.js").crypto;
const errors = require("./errors.js");
const statements = require("./statements.js");

const NO_TRANSACTION =
  "a claim needs a transaction. Pass the connection that has sent BEGIN, and not a pool";
const USAGE = "pass a function that runs one statement in your transaction, and returns its rows";
const NOT_INSTALLED = ["3F000", "42883"]; // PostgreSQL's codes for a missing schema and function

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

/** Carries out one take. */
class Transaction {
  #run;
  #hasQuery;
  #id = `ticketd_${randomUUID().replaceAll("-", "")}`;
  #numbers = {}; // by reserved reference; empty if it has none to use
  #reserved; // the first result of statements.reserve()

  constructor(connection) {
    this.#hasQuery = typeof connection?.query === "function";
    if (!this.#hasQuery && typeof connection !== "function") throw new TypeError(USAGE);
    this.#run = async (text, ...values) =>
      (this.#hasQuery ? connection.query(text, ...values) : connection(text));
  }

  async take(series, drafts, send) {
    const takes = await this.#reserve(series, drafts);
    const { transaction, has_numbers: hasNumbers } = this.#reserved;
    const claimed = new Set();
    let mayHaveClaims = false;
    try {
      for (;;) {
        let lost;
        const documents = await send(takes).catch((error) => {
          if (!(error instanceof errors.Void)) throw error;
          // A person has voided the number of an earlier attempt.
          lost = [Number(error.details.index ?? 0)];
        });
        if (documents) {
          for (const { reference, text } of documents) this.#numbers[reference] = text;
          mayHaveClaims = true;
          const claim = statements.claim(transaction, series, this.#numbers, hasNumbers);
          for (const reference of await this.#result(claim)) claimed.add(reference);
          mayHaveClaims = claimed.size > 0;
          // The job, or another take for the same draft, may have been faster.
          lost = [...takes.keys()].filter((index) => !claimed.has(takes[index].reference));
          if (lost.length === 0) return documents;
        }
        const others = await this.#reserve(series, lost.map((index) => drafts[index]));
        for (const [position, index] of lost.entries()) takes[index] = others[position];
      }
    } catch (error) {
      if (mayHaveClaims) { // the caller could catch the error, and commit them
        await this.#cleanUp(statements.abortIfClaimed(transaction, Object.keys(this.#numbers)));
      }
      throw error;
    }
  }

  async #reserve(series, drafts) {
    // A take with another period needs another reference, so the period is part of the key.
    const keys = drafts.map(({ draft, date, period }) =>
      [draft == null ? null : JSON.stringify([draft, period]), date]);
    await this.#run(statements.reserve(this.#id, series, keys, Object.keys(this.#numbers)));
    const result = await this.#result(statements.fetch(this.#id));
    if (result.code) await this.#fail(result);
    this.#reserved ??= result;
    for (const reference of result.references) this.#numbers[reference] = "";
    return drafts.map(({ date, period }, index) =>
      ({ reference: result.references[index], date, period }));
  }

  async #result(statement) {
    const reply = await this.#run(statement, []);
    const text = (reply?.rows ?? reply)?.[0]?.result;
    if (text === undefined) throw new TypeError(USAGE);
    if (text === null) throw new errors.TicketdError(NO_TRANSACTION);
    return JSON.parse(text);
  }

  async #cleanUp(statement) {
    await this.#run(statement).catch(() => {});
  }

  async #fail({ code, message }) {
    if (NOT_INSTALLED.includes(code)) {
      throw new errors.TicketdError(
        "this database has no schema ticketd with claims. Run: ticketd-claims install");
    }
    // Callers with a connection expect the driver's own error, and a transaction that goes on.
    // No other statement can succeed between this savepoint and its rollback.
    if (this.#hasQuery) {
      await this.#run(`SAVEPOINT ${this.#id}; ${statements.fail(code, message)}`)
        .finally(() => this.#cleanUp(`ROLLBACK TO ${this.#id}; RELEASE ${this.#id}`));
    }
    throw new errors.TicketdError(`PostgreSQL has refused the claim: ${message} (${code})`);
  }
}

module.exports = { take, takeMany };
