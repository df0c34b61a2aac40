/// <reference lib="esnext.disposable" />
export * as errors from "./errors.js";

/** A counter. Above 2^53, it must be a bigint or a string. */
export type Counter = number | bigint | string;
/** The text of the newest number that you have stored, if there is one. */
export type Highest = string | null | undefined;

export interface ClientOptions {
  /** URLs, as a list or with commas. Default: $TICKETD_NODES, or http://127.0.0.1:8000. */
  nodes?: string | readonly string[];
  /** Default: $TICKETD_TOKEN. */
  token?: string;
  /** A PEM file with the authorities of the nodes' certificates. Default: $TICKETD_TLS_CA. */
  caFile?: string;
  /** How long a request is repeated. Default: $TICKETD_RETRY_SECONDS, or 15. */
  retrySeconds?: number;
  /** How long one node may take to answer. Default: 3. A client sends 64 requests at a time, and
   * both limits begin when a call has its turn. */
  timeoutSeconds?: number;
}

export interface SeriesOptions {
  /** The newest number that you have stored. A function is called before each take. */
  highest?: Highest | (() => string | null | PromiseLike<string | null>);
  /** Such as "INV-{year}-{number:5}". */
  format?: string;
  restart?: "never" | "yearly" | "monthly" | "daily";
  dates?: "any" | "ordered";
  start?: Counter;
  max?: Counter;
}

export interface CallOptions {
  /** Rejects the call with the signal's reason. The request may still take effect. */
  signal?: AbortSignal;
}

export interface SequenceOptions {
  /** The largest id that you have stored. A function is called once, before the first request. */
  highest?: Counter | null | (() => Counter | null | PromiseLike<Counter | null>);
  /** Fetches this many ids ahead. Ids are then ordered only within this object. */
  cache?: number;
  /** A larger id throws SequenceUsedUp. */
  max?: Counter;
}

/** Consecutive ids. */
export interface Range extends Iterable<bigint> {
  readonly first: bigint;
  readonly last: bigint;
}

export interface LockOptions {
  /** The lock expires this long after its last renewal. Default: 30. */
  ttlSeconds?: number;
  /** How long to wait for the lock. Default: without limit. */
  waitSeconds?: number;
  /** Others can read this, such as your address. */
  text?: string;
  /** Keeps the lock for this long, even after a release or a crash, so that a machine with a late
   * clock does not run a short job again. Default: 0. */
  holdSeconds?: number;
  /** Ends the wait. It has no effect once you hold the lock. */
  signal?: AbortSignal;
}

export interface Holder {
  number: bigint;
  owner: string;
  text: string;
  since: string;
}

export interface TakeOptions extends CallOptions {
  /** Replaces the remembered number for this call, unless it is empty. */
  highest?: Highest;
}

export interface Take {
  reference: string;
  /** The day on the document, as YYYY-MM-DD. Not a Date, whose day depends on the time zone. */
  date?: string | null;
  fingerprint?: string | null;
  period?: string | null;
}

/** A line of the register. */
export interface Document {
  /** The number as it is printed. It is "" if the reference was voided before its take. */
  text: string;
  /** The counter in decimal digits, because it may exceed 2^53. */
  number: string;
  period: string;
  /** Such as "issued" or "void". */
  state: string;
  reference: string;
  date?: string;
  fingerprint?: string;
  time?: string;
  user?: string;
  reason?: string;
  voidTime?: string;
  voidUser?: string;
  imported?: boolean;
  recovered?: boolean;
}

/** Talks to one cluster. Create it once: it connects on first use, and calls may overlap. */
export class Client {
  constructor(options?: ClientOptions);
  /** Returns a series, without a request. With a definition, such as `format`, a take creates the
   * series if it is missing. */
  series(name: string, options?: SeriesOptions): Series;
  /** Returns a sequence, without a request. */
  sequence(name: string, options?: SequenceOptions): Sequence;
  /** Returns a source of timestamps, without a request. */
  timestamps(options?: Pick<SequenceOptions, "highest">): Timestamps;
  /** Waits for a lock, also through outages. Throws LockHeld when `waitSeconds` are over. */
  lock(name: string, options?: LockOptions): Promise<Lock>;
  /** Returns the holder of a lock, or null if it is free. */
  holder(name: string, options?: CallOptions): Promise<Holder | null>;
  /** Yields the holder of a lock now, and after each change. Waits through outages. */
  watch(name: string, options?: CallOptions): AsyncIterableIterator<Holder | null>;
  /** Ends all waits for locks, stops renewing, and aborts each holder's `lost`. It releases no
   * lock, because a job may still run, so `release` goes on working. All other calls throw Closed.
   * Idle connections do not keep the process alive, so this call is optional. */
  close(): void;
}

/** A sequence. Keep it: concurrent callers share a request, and each request names the largest id
 * so far, which a cluster must have reached. */
export class Sequence {
  private constructor();
  readonly name: string;
  /** Returns a new id, which is never 0. */
  next(options?: CallOptions): Promise<bigint>;
  /** Returns up to 1,000,000 consecutive new ids. */
  take(count: number, options?: CallOptions): Promise<Range>;
}

/** Ordered ids that are also the time, in microseconds since 1970. Keep this object, like a
 * Sequence. Timestamps are below 2^53 until the year 2255, so Number() does not round them. */
export class Timestamps {
  private constructor();
  /** Returns a timestamp that is larger than all that any client got before the call. */
  next(options?: CallOptions): Promise<bigint>;
  /** Returns up to 1,000 consecutive new timestamps. */
  take(count: number, options?: CallOptions): Promise<Range>;
}

/** A lock that you have taken. It is renewed, and keeps the process alive, until `lost` aborts. */
export class Lock {
  private constructor();
  readonly name: string;
  /** The fencing number, which is larger than that of each earlier holder. */
  readonly number: bigint;
  /** Aborts once you must stop, because the lock may expire soon, has been released, or its client
   * is closed. */
  readonly lost: AbortSignal;
  /** Aborts `lost`, and then frees the lock. It never shortens `holdSeconds`. A failure is only
   * logged, because the lock expires by itself. */
  release(): Promise<void>;
  /** Calls release(), so that `await using` frees the lock at the end of its block. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** A series. Keep it: it remembers the newest number that it got, and sends that with each take, so
 * that a register that has fallen behind refuses to repeat numbers. */
export class Series {
  private constructor();
  readonly name: string;
  /** Creates the series, or throws OtherDefinition if it has issued numbers of another kind. */
  create(options?: CallOptions): Promise<void>;
  /** Gives the reference the next number, or returns the one that it has. */
  take(reference: string, options?: Omit<Take, "reference"> & TakeOptions): Promise<Document>;
  /** Takes up to 10,000 numbers, all or none. Returns their texts in the order of the takes. */
  takeMany(takes: Iterable<Take>, options?: TakeOptions): Promise<string[]>;
  /** Voids the reference and its number. Repeat the fingerprint of its take. Pass the `number`
   * that you have stored for it, if any: a register that has lost it throws RegisterBehind. A void
   * that finds no number checks `highest`, or else the remembered number. */
  void(reference: string, reason: string,
       options?: Pick<Take, "fingerprint"> & { number?: string | null } & TakeOptions):
    Promise<Document>;
  /** Returns the document of the reference, which may be void. */
  lookup(reference: string, options?: CallOptions): Promise<Document | null>;
  /** Returns the line of the register that has this number. */
  lookupNumber(text: string, options?: CallOptions): Promise<Document | null>;
  /** Returns the last counter of each period. A series without periods has one, named "". */
  periods(options?: CallOptions): Promise<Map<string, string>>;
  /** Yields the lines of one period, or of all, whose counter is above `after`. */
  register(options?: { period?: string; after?: Counter } & CallOptions):
    AsyncIterableIterator<Document>;
}

/** A Pool of pg. */
export interface Pool {
  readonly totalCount: number;
  query(text: string, values?: any[]): Promise<{ rows: any[]; rowCount: number | null }>;
}

/** Numbers the rows of a table in PostgreSQL that has the columns id, reference, date, state and
 * number. You commit the state "pending" or "canceled", which becomes "issued" or "void". */
export class Table {
  /** The name is case-sensitive, and may have a schema: "shop.invoices". */
  constructor(pool: Pool, name: string, series: Series);
  /** Call this after the commit. Returns the row's number if it is issued. It never throws: after
   * a failure or two seconds, it logs a warning, and leaves the row to the job. */
  finish(id: string | number | bigint): Promise<string | null>;
  /** The job. It goes on after a refused row, and stops at an outage. Then it throws an
   * AggregateError if any row has failed. Later runs only log the same refusal of the same row. */
  finishAll(): Promise<void>;
}
