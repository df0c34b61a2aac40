import type { Document, Series, Take, TakeOptions } from "./index.js";

/** One connection with an open transaction, such as a Client of pg. Not a Pool. */
export interface Connection {
  query(text: string, values?: any[]): Promise<{ rows: any[] }>;
}

/** Runs one statement in an open transaction, and returns its rows, or an object that has them as
 * `rows`. For Knex: `(text) => transaction.raw(text)`. */
export type Execute = (text: string) => PromiseLike<unknown>;

export interface Draft extends Pick<Take, "date" | "period"> {
  /** The id of what is numbered. After a rollback, it normally gets the same number again. */
  draft?: string | number | bigint | null;
}

/** Takes a number that is used if the transaction commits. Otherwise `ticketd-claims settle` voids
 * the number. */
export function take(
  connection: Connection | Execute, series: Series, options?: Draft & TakeOptions,
): Promise<Document>;

/** Like take(), for a batch. The results are in the order of the drafts. */
export function takeMany(
  connection: Connection | Execute, series: Series, drafts: Iterable<Draft>,
  options?: TakeOptions,
): Promise<Pick<Document, "reference" | "text">[]>;
