package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import ticketd.Request.Reply;

/** One turn at a lock. It renews itself until it is lost or closed. */
public final class Lock implements AutoCloseable {
  private final Owner owner;
  private final long number;
  private final long interval;
  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private volatile Reply renewed;
  private volatile String failure;
  private volatile Future<?> nextRenewal;

  private Lock(Owner owner, Reply grant) {
    this.owner = owner;
    number = grant.number("number");
    interval = Math.min(owner.ttl / 6, SECONDS.toNanos(10));
    trust(grant);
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

  /** Takes the lock unless it is still held after {@code wait}. Silent nodes add timeouts. */
  public static Optional<Lock> tryAcquire(Cluster cluster, String name, Duration ttl, Duration wait)
      throws TicketdException, InterruptedException {
    var owner = new Owner(cluster, name, ttl, wait);
    return owner.acquire().map(grant -> new Lock(owner, grant));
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
    if (trustLeft() <= 0) lose();
    return !lost.isDone();
  }

  /** Returns a new future that completes when the lock is lost or closed. */
  public CompletableFuture<Void> lost() {
    return lost.copy();
  }

  /**
   * Completes {@link #lost}, and frees the lock, even in a thread that was interrupted. A failure
   * is only logged, because the lock expires by itself. Further calls do nothing.
   */
  @Override
  public void close() {
    lost.complete(null);
    nextRenewal.cancel(false);
    owner.finish(number, Long.MAX_VALUE);
  }

  private long trustLeft() {
    return owner.ttl * 2 / 3 - renewed.age();
  }

  private void lose() {
    if (lost.complete(null)) Background.warn("lost the lock '" + owner.name + "': " + failure);
  }

  private void trust(Reply reply) {
    renewed = reply;
    failure = "no renewal in time";
    long timeout = Math.max(interval, 2 * reply.age());
    nextRenewal = Background.runAfter(interval - reply.age(), () -> renew(timeout));
  }

  private void renew(long timeout) throws InterruptedException {
    final Future<?> expiry = Background.runAfter(trustLeft(), this::isHeld);
    Request request = owner.renewal(number, null);
    request.timeout = timeout;
    request.slots = owner.cluster.renewals;
    request.isWanted = this::isHeld;
    request.retryFor = 0; // The loop goes on, and keeps the reason for the warning.
    while (isHeld()) {
      try {
        Reply reply = owner.cluster.ask(request);
        if (isHeld()) trust(reply);
        break;
      } catch (TicketdException e) {
        failure = e.getMessage();
        if (e.is("not-lock-holder")) lose();
        NANOSECONDS.sleep(e.canRetry() ? Cluster.MAX_PAUSE : interval);
      }
    }
    expiry.cancel(false);
  }
}
