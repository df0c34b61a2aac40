// Each refusal has a class: `period-closed` throws PeriodClosed. errors.d.ts explains them.
"use strict";

// For a proxy's refusal, which does not say whether a retry can help.
const TEMPORARY_STATUSES = [408, 429, 502, 503, 504, 507];

class TicketdError extends Error {
  name = this.constructor.name;
  retry = false;
}

class Unavailable extends TicketdError {
  retry = true;
}

class Refusal extends TicketdError {
  constructor(details) {
    const see = details.manual ? ` (see ${details.manual})` : "";
    super(`${details.status} ${details.detail ?? ""}${see}`);
    this.code = details.name;
    this.status = details.status;
    // After a 504 the server warns that a retry may skip ids, which this library accepts.
    this.retry = details.status === 504 ||
      (details.retry ?? TEMPORARY_STATUSES.includes(details.status)) === true;
    this.details = details;
  }

  get isFromCluster() {
    return [409, 410, 422].includes(this.status) ||
      ([400, 404, 413].includes(this.status) && ![undefined, "no-route"].includes(this.code));
  }
}

module.exports = {
  TicketdError,
  Unavailable,
  Closed: class extends TicketdError {},
  LockLost: class extends TicketdError {},
  Refusal,
  InvalidRequest: class extends Refusal {},
  NoToken: class extends Refusal {},
  WrongToken: class extends Refusal {},
  Forbidden: class extends Refusal {},
  NoRoute: class extends Refusal {},
  NoLeader: class extends Refusal {},
  Busy: class extends Refusal {},
  TooManyConnections: class extends Refusal {},
  NoSpace: class extends Refusal {},
  OldLogFormat: class extends Refusal {},
  OutcomeUnknown: class extends Refusal {},
  NoSeries: class extends Refusal {},
  NoReference: class extends Refusal {},
  NoNumber: class extends Refusal {},
  Void: class extends Refusal {},
  OtherDocument: class extends Refusal {},
  Paused: class extends Refusal {},
  InvalidPeriod: class extends Refusal {},
  DateMissing: class extends Refusal {},
  DateInFuture: class extends Refusal {},
  DateOutOfOrder: class extends Refusal {},
  RegisterBehind: class extends Refusal {},
  PeriodBeforeMigration: class extends Refusal {},
  DateClosed: class extends Refusal {},
  PeriodClosed: class extends Refusal {},
  SeriesClosed: class extends Refusal {},
  MaxReached: class extends Refusal {},
  OtherDefinition: class extends Refusal {},
  NumberAsReference: class extends Refusal {},
  SequenceBehind: class extends Refusal {},
  SequenceUsedUp: class extends Refusal {},
  LockHeld: class extends Refusal {},
  LockFree: class extends Refusal {},
  NotLockHolder: class extends Refusal {},
  FencingNumberMissing: class extends Refusal {},
};
