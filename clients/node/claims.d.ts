import type { Document, Series, Take, TakeOptions } from "./index.js";

/** One connection with an open transaction, such as a Client of pg. Not a Pool. Send it no other
 * query while a take runs, because a take that fails rolls back to its savepoint. */
export interface Connection {
  query(text: string, values?: any[]): Promise<{ rows: any[] }>;
}

export interface Draft extends Pick<Take, "date" | "period"> {
  /** The id of what is numbered. After a rollback, it normally gets the same number again. */
  draft?: string | number | bigint | null;
}

/** Takes a number that is used if the transaction commits. Otherwise `ticketd-claims settle` voids
 * the number. */
export function take(
  connection: Connection, series: Series, options?: Draft & TakeOptions,
): Promise<Document>;

/** Like take(), for a batch. The results are in the order of the drafts. */
export function takeMany(
  connection: Connection, series: Series, drafts: Iterable<Draft>, options?: TakeOptions,
): Promise<Pick<Document, "reference" | "text">[]>;
