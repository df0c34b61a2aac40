package ticketd;

import java.io.IOException;
import java.util.Map;

/**
 * A call has failed. The cases are {@link Cluster.Refusal}, {@link Cluster.Unavailable} and {@link
 * Cluster.Closed}.
 */
public abstract class TicketdException extends IOException {
  private static final long serialVersionUID = 1;

  /** The HTTP status of the refusal. In an outage it is 0, unless ticketd has named a reason. */
  public final int status;

  private final transient Map<String, Object> details;
  private final boolean canRetry;

  TicketdException(String message, int status, Map<String, Object> details, boolean canRetry) {
    super(message);
    this.status = status;
    this.details = details;
    this.canRetry = canRetry;
  }

  /** Returns a name of docs/errors.md, such as "period-closed", or "" if ticketd has sent none. */
  public String name() {
    return Json.text(details(), "name");
  }

  /** Returns the problem details, with values such as "earliest_date". */
  public Map<String, Object> details() {
    return details == null ? Map.of() : details;
  }

  /** Returns true if the same call may succeed later. If so, this one may have taken effect. */
  public boolean canRetry() {
    return canRetry;
  }

  boolean is(String refusal) {
    return name().equals(refusal);
  }

  /** Returns true if each node would say the same, whatever its access file, disk or proxy. */
  boolean isDecision() {
    return status == 409 || status == 410 || status == 422 || is("lock-queue-full")
        || (status == 400 || status == 404 || status == 413) && !is("") && !is("no-route");
  }

  /** Returns the failure of another thread, or throws if that was a bug. */
  static TicketdException rethrown(Throwable cause) {
    if (cause instanceof TicketdException failure) return failure.with("");
    if (cause instanceof Error error) throw error;
    throw new IllegalStateException(cause);
  }

  /** Returns a copy with the caller's own stack trace, and with a note after the message. */
  TicketdException with(String note) {
    if (this instanceof Cluster.Closed) return new Cluster.Closed();
    var copy = this instanceof Cluster.Refusal
        ? new Cluster.Refusal(getMessage() + note, status, details, canRetry)
        : new Cluster.Unavailable(getMessage() + note, status, details);
    return (TicketdException) copy.initCause(getCause());
  }
}
