import type { CallOptions, Document, Series, Take } from "./index.js";

/** One connection with an open transaction, such as a Client of pg. Not a Pool. Send it no other
 * query while a take runs, because a take that fails rolls back to its savepoint. */
export interface Connection {
  query(text: string, values?: any[]): Promise<{ rows: any[] }>;
}

export interface Draft extends Pick<Take, "date" | "period"> {
  /** The id of what is numbered. After a rollback, the same id and date get the same number. */
  id?: string | number | bigint | null;
}

/** Takes a number that is used if the transaction commits. Otherwise `ticketd-claims settle` voids
 * the number. */
export function take(
  connection: Connection, series: Series,
  options?: { draft?: Draft["id"] } & Omit<Draft, "id"> & CallOptions,
): Promise<Document>;

/** Like take(), for a batch. The results are in the order of the drafts. */
export function takeMany(
  connection: Connection, series: Series, drafts: Iterable<Draft>, options?: CallOptions,
): Promise<Pick<Document, "reference" | "text">[]>;
