package ticketd;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import ticketd.Request.Reply;

/** One turn at a lock. It renews itself until it is lost or closed. */
public final class Lock implements AutoCloseable {
  /**
   * Who holds a lock.
   *
   * @param number the fencing number
   * @param owner the name that the holder has given itself
   * @param text what the holder wants others to read, such as its address
   * @param since when the holder got the lock
   */
  public record Holder(long number, String owner, String text, Instant since) {}

  /** Has the options of a lock. Keep it to take several turns with them. */
  public static final class Builder {
    private final Cluster cluster;
    private final String name;
    private final Duration ttl;
    private String text = "";
    private Duration hold = Duration.ZERO;

    private Builder(Cluster cluster, String name, Duration ttl) {
      this.cluster = cluster;
      this.name = name;
      this.ttl = ttl;
    }

    /** Sets up to 255 bytes for others to read, such as your address. */
    public Builder text(String value) {
      text = Objects.requireNonNull(value, "text");
      return this;
    }

    /**
     * Keeps the lock for this long, even after a release or a crash, so that a machine with a late
     * clock does not run a short job again. The limit is 30 days.
     */
    public Builder hold(Duration time) {
      hold = time;
      return this;
    }

    /** Is like {@link Lock#acquire}. */
    public Lock acquire() throws TicketdException, InterruptedException {
      return tryAcquire(ChronoUnit.FOREVER.getDuration()).orElseThrow();
    }

    /** Takes the lock unless it is held. */
    public Optional<Lock> tryAcquire() throws TicketdException, InterruptedException {
      return tryAcquire(Duration.ZERO);
    }

    /** Takes the lock unless it is still held after {@code wait}. Silent nodes add timeouts. */
    public Optional<Lock> tryAcquire(Duration wait) throws TicketdException, InterruptedException {
      var owner = new Owner(cluster, name, ttl, wait, text, hold);
      return owner.acquire().map(grant -> new Lock(owner, grant));
    }
  }

  private final Owner owner;
  private final Cluster cluster;
  private final long number;
  private final long interval;
  private final Loss lost = new Loss();
  private final Runnable onClose = this::end;
  private volatile Reply renewed;
  private volatile String failure;
  private volatile Alarms.Alarm nextRenewal;

  private Lock(Owner owner, Reply grant) {
    this.owner = owner;
    cluster = owner.cluster;
    number = grant.number("number");
    interval = Math.min(owner.ttl / 6, SECONDS.toNanos(10));
    trust(grant);
    cluster.closing.add(onClose);
  }

  /** Is for a lock with options. */
  public static Builder builder(Cluster cluster, String name, Duration ttl) {
    return new Builder(cluster, name, ttl);
  }

  /**
   * Waits for its turn in the queue, also through outages, and takes the lock. An interrupt ends
   * the wait. The lock expires {@code ttl} after its last renewal: from 1 s to 30 days.
   */
  public static Lock acquire(Cluster cluster, String name, Duration ttl)
      throws TicketdException, InterruptedException {
    return builder(cluster, name, ttl).acquire();
  }

  /** Takes the lock unless it is held. */
  public static Optional<Lock> tryAcquire(Cluster cluster, String name, Duration ttl)
      throws TicketdException, InterruptedException {
    return builder(cluster, name, ttl).tryAcquire();
  }

  /** Takes the lock unless it is still held after {@code wait}. Silent nodes add timeouts. */
  public static Optional<Lock> tryAcquire(Cluster cluster, String name, Duration ttl, Duration wait)
      throws TicketdException, InterruptedException {
    return builder(cluster, name, ttl).tryAcquire(wait);
  }

  /** Returns the holder of a lock, unless the lock is free. */
  public static Optional<Holder> holder(Cluster cluster, String name)
      throws TicketdException, InterruptedException {
    return watch(cluster, name).read();
  }

  /** Returns a watch of the lock's holders, without a request. */
  public static LockWatch watch(Cluster cluster, String name) {
    return new LockWatch(cluster, name);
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
    if (cluster.closing.isClosed()) end();
    if (trustLeft() <= 0) lose();
    return !lost.isDone();
  }

  /**
   * Returns the future that completes when the lock is lost, or when it or its cluster is closed.
   * Only the library can complete it. To watch it during one job, call {@code thenRun}, and cancel
   * the result after the job.
   */
  public CompletableFuture<Void> lost() {
    return lost;
  }

  /**
   * Completes {@link #lost}, and frees the lock, even in a thread that was interrupted. It never
   * shortens a hold. A failure is only logged, because the lock expires by itself. Further calls do
   * nothing.
   */
  @Override
  public void close() {
    end();
    owner.finish(number, Long.MAX_VALUE);
  }

  private long trustLeft() {
    return owner.ttl * 2 / 3 - renewed.age();
  }

  /** Stops renewing, and tells the holder. Returns true for the first call. */
  private boolean end() {
    cluster.closing.remove(onClose);
    if (nextRenewal != null) nextRenewal.cancel();
    return lost.signal();
  }

  private void lose() {
    if (end()) Background.warn("lost the lock '" + owner.name + "': " + failure);
  }

  private void trust(Reply reply) {
    renewed = reply;
    failure = "no renewal in time";
    long timeout = Math.max(interval, 2 * reply.age());
    nextRenewal = cluster.alarms.after(interval - reply.age(), () -> renew(timeout));
    if (lost.isDone()) nextRenewal.cancel();
  }

  private void renew(long timeout) throws InterruptedException {
    Request request = owner.renewal(number, owner.ttl, null);
    request.timeout = timeout;
    request.slots = cluster.renewals;
    request.isWanted = this::isHeld;
    request.retryFor = 0; // The loop goes on, and keeps the reason for the warning.
    final Alarms.Alarm expiry = cluster.alarms.after(trustLeft(), this::isHeld);
    try {
      while (isHeld()) {
        try {
          Reply reply = cluster.ask(request);
          if (isHeld()) trust(reply);
          return;
        } catch (TicketdException e) {
          failure = e.getMessage();
          if (e.is("not-lock-holder")) lose();
          cluster.closing.await(e.canRetry() ? Cluster.MAX_PAUSE : interval);
        }
      }
    } finally {
      expiry.cancel();
    }
  }
}
