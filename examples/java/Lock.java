package ticketd;

import static java.lang.System.Logger.Level.WARNING;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** One turn at a lock. It renews itself until it is lost or closed. */
public final class Lock implements AutoCloseable {
  private final Cluster cluster;
  private final String path;
  private final long number;
  private final long ttlMs;
  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private final Thread renewer = new Thread(this::renew, "ticketd-lock");
  private volatile long renewedMs; // When the last successful request was sent.

  private Lock(Cluster cluster, String path, long number, long ttlMs, long sentMs) {
    this.cluster = cluster;
    this.path = path + "&number=" + number;
    this.number = number;
    this.ttlMs = ttlMs;
    this.renewedMs = sentMs;
  }

  /** Waits in the queue, and takes the lock. An interrupt ends the wait. */
  public static Lock acquire(Cluster cluster, String name, Duration ttl)
      throws IOException, InterruptedException {
    long ttlMs = ttl.toMillis();
    if (ttlMs < 1000) throw new IllegalArgumentException("the time to live must be at least 1s");
    String path = "/lock/" + Cluster.escape(name) + "?owner=" + UUID.randomUUID();
    for (long poll = 1; ; poll++) {
      long sentMs = Cluster.nowMs();
      try {
        String take = path + "&ttl_ms=" + ttlMs + "&wait_ms=4000&poll=" + poll;
        long number = cluster.send("POST", take, 5000, Cluster.RETRY_MS);
        // Little time may be left. Another take renews the lock.
        if (Cluster.nowMs() - sentMs > ttlMs / 3) continue;
        var lock = new Lock(cluster, path, number, ttlMs, sentMs);
        lock.renewer.setDaemon(true);
        lock.renewer.start();
        return lock;
      } catch (Cluster.Refusal refusal) {
        if (refusal.status != 409) throw refusal;
      }
    }
  }

  /** Returns the fencing number. Send it with each write. */
  public long number() {
    return number;
  }

  /** Returns true if you may go on working. Reads the clock, so it is right after a freeze too. */
  public boolean isHeld() {
    if (timeLeftMs() <= 0) lost.complete(null);
    return !lost.isDone();
  }

  /** Completes when the lock is lost or closed. After a freeze, that takes a moment. */
  public CompletableFuture<Void> lost() {
    return lost;
  }

  /** Frees the lock, even in a thread that was interrupted. */
  @Override
  public void close() {
    lost.complete(null);
    renewer.interrupt();
    boolean interrupted = Thread.interrupted();
    try {
      cluster.send("DELETE", path, 1000, 3000);
    } catch (IOException ignored) {
      // The lock expires.
    } catch (InterruptedException e) {
      interrupted = true;
    }
    if (interrupted) Thread.currentThread().interrupt();
  }

  /** Reserves a third of the time to live, in which the holder can stop. */
  private long timeLeftMs() {
    return renewedMs + ttlMs * 2 / 3 - Cluster.nowMs();
  }

  private void renew() {
    try {
      while (isHeld()) {
        MILLISECONDS.sleep(renewedMs + ttlMs / 6 - Cluster.nowMs());
        long sentMs = Cluster.nowMs();
        cluster.send("PUT", path + "&ttl_ms=" + ttlMs, ttlMs / 6, timeLeftMs());
        renewedMs = sentMs;
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      if (lost.complete(null)) System.getLogger("ticketd").log(WARNING, "lost " + path, e);
    }
  }
}
