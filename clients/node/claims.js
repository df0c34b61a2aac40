// Takes numbers inside a transaction of PostgreSQL. `ticketd-claims sql` prints the rules.
"use strict";

const { only, strings } = require("./arguments.js");
const errors = require("./errors.js");

// By the error code of PostgreSQL.
const ADVICE = {
  "25P01": "a claim needs a transaction. Pass the connection that has sent BEGIN, and not a pool",
  "3F000": "this database has no schema ticketd. Run: ticketd-claims install",
};

const running = new WeakMap(); // by connection

async function take(connection, series, options = {}) {
  const { draft, ...others } = only(options, "draft", "date", "period", "highest", "signal");
  const { date, period } = others;
  return alone(connection, () => withClaims(connection, series, [strings({ draft, date, period })],
    ([{ reference }]) => series.take(reference, others)));
}

async function takeMany(connection, series, drafts, options = {}) {
  const listed = [...drafts].map((draft) => strings(only(draft, "draft", "date", "period")));
  return alone(connection, () => withClaims(connection, series, listed, async (takes) => {
    const texts = await series.takeMany(takes, options);
    return takes.map(({ reference }, index) => ({ reference, text: texts[index] }));
  }));
}

/** Takes that overlap would roll back each other's claims. The second one fails only after the
 * first has ended, or the caller's ROLLBACK could come between the first one's statements. */
async function alone(connection, work) {
  if (running.has(connection)) {
    await running.get(connection);
    throw new TypeError("takes on one connection must not overlap: await each, or use takeMany");
  }
  running.set(connection, work().catch(explain).finally(() => running.delete(connection)));
  return running.get(connection);
}

function explain(cause) {
  throw ADVICE[cause?.code] ? new errors.TicketdError(ADVICE[cause.code], { cause }) : cause;
}

async function withClaims(connection, series, drafts, send) {
  // The caller may catch an error and commit. The claim of a failed take must not commit then,
  // because it would keep the job from voiding the number. This also refuses a pool and autocommit.
  await connection.query("SAVEPOINT ticketd");
  let result;
  try {
    const takes = await claim(connection, series, drafts);
    while (!result) {
      result = await send(takes).catch(async (error) => {
        if (!(error instanceof errors.Void)) throw error;
        // A person has voided the number of an earlier attempt.
        const index = Number(error.details.index ?? 0);
        [takes[index]] = await claim(connection, series, [drafts[index]]);
      });
    }
  } catch (error) {
    await connection.query("ROLLBACK TO ticketd")
      .then(() => connection.query("RELEASE ticketd"))
      .catch(() => {}); // the transaction cannot commit if this fails
    throw error;
  }
  await connection.query("RELEASE ticketd");
  return result;
}

async function claim(connection, series, drafts) {
  // A take with another period needs another reference, so the period is part of the key.
  const keys = drafts.map(({ draft, period }) =>
    (draft == null ? null : JSON.stringify([draft, period])));
  const { rows } = await connection.query(
    `SELECT ticketd.claim($1, draft, date::date)
     FROM unnest($2::text[], $3::text[]) WITH ORDINALITY AS given (draft, date)
     ORDER BY ordinality`,
    [series.name, keys, drafts.map(({ date }) => date ?? null)]);
  return drafts.map(({ date, period }, index) => ({ reference: rows[index].claim, date, period }));
}

module.exports = { take, takeMany };
