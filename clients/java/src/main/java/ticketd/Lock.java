package ticketd;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import ticketd.Request.Reply;

/** One turn at a lock. It renews itself until it is lost or closed. */
public final class Lock implements AutoCloseable {
  private static final String TOO_LATE = "no renewal in time";

  private final Owner owner;
  private final long number;
  private final long interval;
  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private volatile Reply renewed;
  private volatile String failure = TOO_LATE;
  private volatile Future<?> nextRenewal;
  private volatile Future<?> nextCheck;

  private Lock(Owner owner, Reply grant) {
    this.owner = owner;
    number = grant.number("number");
    interval = Math.min(owner.ttl / 6, SECONDS.toNanos(10));
    renewed = grant;
  }

  /**
   * Waits for its turn in the queue, also through outages, and takes the lock. An interrupt ends
   * the wait. The lock expires {@code ttl} after its last renewal: from 1 s to 30 days.
   */
  public static Lock acquire(Cluster cluster, String name, Duration ttl)
      throws TicketdException, InterruptedException {
    return tryAcquire(cluster, name, ttl, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  /** Takes the lock unless it is held. */
  public static Optional<Lock> tryAcquire(Cluster cluster, String name, Duration ttl)
      throws TicketdException, InterruptedException {
    return tryAcquire(cluster, name, ttl, Duration.ZERO);
  }

  /** Takes the lock unless it is still held after {@code wait}. An outage adds a few seconds. */
  public static Optional<Lock> tryAcquire(Cluster cluster, String name, Duration ttl, Duration wait)
      throws TicketdException, InterruptedException {
    var owner = new Owner(cluster, name, ttl, wait);
    return owner.acquire().map(grant -> new Lock(owner, grant).start());
  }

  /** Returns the fencing number. Send it with each write. */
  public long number() {
    return number;
  }

  /**
   * Returns true if you may go on working. Reads the clock, so it is right after a freeze too. If
   * renewals fail, the lock counts as lost while a third of its time to live is left.
   */
  public boolean isHeld() {
    if (trustLeft() <= 0) {
      lose();
    }
    return !lost.isDone();
  }

  /** Completes when the lock is lost or closed. After a freeze, that takes a moment. */
  public CompletableFuture<Void> lost() {
    return lost;
  }

  /**
   * Completes {@link #lost}, and frees the lock, even in a thread that was interrupted. A failure
   * is only logged, because the lock expires by itself. Further calls do nothing.
   */
  @Override
  public void close() {
    lost.complete(null);
    owner.finish(number, Long.MAX_VALUE);
  }

  private Lock start() {
    renewAfter(renewed);
    nextCheck = Background.runAfter(trustLeft(), this::check);
    lost.thenRun(() -> {
      nextRenewal.cancel(false);
      nextCheck.cancel(false);
    });
    return this;
  }

  private long trustLeft() {
    return owner.ttl * 2 / 3 - renewed.age();
  }

  private void check() {
    if (isHeld()) {
      nextCheck = Background.runAfter(trustLeft(), this::check);
    }
  }

  private void lose() {
    if (lost.complete(null)) {
      Background.warn("lost the lock '" + owner.name + "': " + failure);
    }
  }

  private void renewAfter(Reply reply) {
    long roundTrip = reply.age();
    renewIn(interval - roundTrip, Math.max(interval, 2 * roundTrip));
  }

  private void renewIn(long pause, long timeout) {
    nextRenewal = Background.runAfter(pause, () -> renew(timeout));
  }

  private void renew(long timeout) throws InterruptedException {
    Request request = owner.renewal(number);
    request.timeout = timeout;
    request.isWanted = this::isHeld;
    try {
      Reply reply = owner.cluster.ask(request);
      if (isHeld()) {
        renewed = reply;
        failure = TOO_LATE;
        renewAfter(reply);
      }
    } catch (TicketdException e) {
      failure = e.getMessage();
      if (e.name().equals("not-lock-holder")) {
        lose();
      } else if (isHeld()) {
        renewIn(e.canRetry() ? Cluster.MAX_PAUSE : interval, timeout);
      }
    }
  }
}
