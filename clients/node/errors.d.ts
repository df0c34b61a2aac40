/** The base of all errors, except for wrong arguments and aborted calls. */
export class TicketdError extends Error {
  /** If true, the same call may succeed later, and this one may have taken effect. */
  readonly retry: boolean;
}

/** No node has answered in time. */
export class Unavailable extends TicketdError {}

/** The client was closed before the call had ended. */
export class Closed extends TicketdError {}

/** The reason of the signal `lost` of a lock. */
export class LockLost extends TicketdError {}

/** Problem details, as the server sends them. */
export interface Details {
  status: number;
  name?: string;
  detail?: string;
  /** The heading that explains the refusal, such as "docs/errors.md#period-closed". */
  manual?: string;
  earliest_date?: string;
  /** The position of the refused take in its batch, from "0". */
  index?: string;
  reference?: string;
  document?: Record<string, string | boolean | null>;
  [name: string]: unknown;
}

/** ticketd or a proxy has refused the request. */
export class Refusal extends TicketdError {
  constructor(details: Details);
  /** The stable name, such as "period-closed". A proxy's refusal has none. */
  readonly code: string | undefined;
  readonly status: number;
  readonly details: Details;
  /** True if each node would say the same. Other refusals may come from one node's access file,
   * disk, version or proxy. */
  readonly isFromCluster: boolean;
}

/** The request is malformed, or beyond a limit. */
export class InvalidRequest extends Refusal { readonly code: "invalid-request" }
/** The cluster needs a token. */
export class NoToken extends Refusal { readonly code: "no-token" }
/** The cluster does not know this token. */
export class WrongToken extends Refusal { readonly code: "wrong-token" }
/** The user lacks the permission. */
export class Forbidden extends Refusal { readonly code: "forbidden" }
/** The path is unknown. Check the URL of the node. */
export class NoRoute extends Refusal { readonly code: "no-route" }
/** No node reaches a leader. */
export class NoLeader extends Refusal { readonly code: "no-leader" }
/** The cluster has too many requests. */
export class Busy extends Refusal { readonly code: "busy" }
/** The nodes accept no more connections. */
export class TooManyConnections extends Refusal { readonly code: "too-many-connections" }
/** The cluster is short of disk space. */
export class NoSpace extends Refusal { readonly code: "no-space" }
/** The cluster must be upgraded first. */
export class OldLogFormat extends Refusal { readonly code: "old-log-format" }
/** The request may still take effect. */
export class OutcomeUnknown extends Refusal { readonly code: "outcome-unknown" }
/** The series does not exist. */
export class NoSeries extends Refusal { readonly code: "no-series" }
/** The reference has no number. */
export class NoReference extends Refusal { readonly code: "no-reference" }
/** No number has this text. */
export class NoNumber extends Refusal { readonly code: "no-number" }
/** The reference is void. See details.document. */
export class Void extends Refusal { readonly code: "void" }
/** The reference has a number for other data. See details.differs. */
export class OtherDocument extends Refusal { readonly code: "other-document" }
/** An operator or a recovery has paused the series. */
export class Paused extends Refusal { readonly code: "paused" }
/** The period is missing, unexpected or impossible. */
export class InvalidPeriod extends Refusal { readonly code: "invalid-period" }
/** The series needs the document's date. */
export class DateMissing extends Refusal { readonly code: "date-missing" }
/** The date is too far ahead. */
export class DateInFuture extends Refusal { readonly code: "date-in-future" }
/** The period has a later date. See details.earliest_date. */
export class DateOutOfOrder extends Refusal { readonly code: "date-out-of-order" }
/** The series has not reached your newest number, and would repeat numbers. */
export class RegisterBehind extends Refusal { readonly code: "register-behind" }
/** Your old system may have used this period. */
export class PeriodBeforeMigration extends Refusal { readonly code: "period-before-migration" }
/** The series is closed up to a date. See details.earliest_date. */
export class DateClosed extends Refusal { readonly code: "date-closed" }
/** The period is closed. */
export class PeriodClosed extends Refusal { readonly code: "period-closed" }
/** The series is closed. */
export class SeriesClosed extends Refusal { readonly code: "series-closed" }
/** The period has no numbers left. */
export class MaxReached extends Refusal { readonly code: "max-reached" }
/** The series has another definition. */
export class OtherDefinition extends Refusal { readonly code: "other-definition" }
/** A void has a number in place of a reference. */
export class NumberAsReference extends Refusal { readonly code: "number-as-reference" }
/** The sequence has not reached your largest id, and would repeat ids. */
export class SequenceBehind extends Refusal { readonly code: "sequence-behind" }
/** The sequence has passed your `max`, or has no ids left. */
export class SequenceUsedUp extends Refusal { readonly code: "sequence-used-up" }
/** Another owner holds the lock. See details.lock. */
export class LockHeld extends Refusal { readonly code: "lock-held" }
/** Nobody holds the lock. */
export class LockFree extends Refusal { readonly code: "lock-free" }
/** The lock is no longer yours. */
export class NotLockHolder extends Refusal { readonly code: "not-lock-holder" }
/** The holder of a lock needs its number to release it. */
export class FencingNumberMissing extends Refusal { readonly code: "fencing-number-missing" }
