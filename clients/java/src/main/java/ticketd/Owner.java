package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import ticketd.Request.Reply;

/** Sends the requests of one turn at a lock. Times are in nanoseconds. */
final class Owner {
  // Polls overlap, at different nodes. Each keeps the waiter's place for PLACE_TIME, and is
  // answered after half of that time. After two silent nodes, a third is still in time.
  private static final long POLL_INTERVAL = SECONDS.toNanos(3);
  private static final long PLACE_TIME = 4 * POLL_INTERVAL;
  // A take may arrive after its owner has died. So it asks for at most this long, and a renewal
  // asks for the rest.
  private static final long MAX_GRANT = SECONDS.toNanos(10);
  private static final long WARNING_INTERVAL = SECONDS.toNanos(10);
  private static final int MAX_LATE_REPLIES = 3;

  final Cluster cluster;
  final String name;
  final long ttl;
  /** Takes the host from the environment, because InetAddress.getLocalHost() may wait for DNS. */
  private final String id = System.getenv().getOrDefault("HOSTNAME", "java") + ":"
      + ProcessHandle.current().pid() + ":" + UUID.randomUUID();
  private final long deadline;
  private final AtomicLong polls = new AtomicLong();
  /** The owner has given up, or has released the lock. */
  private final AtomicBoolean isDone = new AtomicBoolean();
  private volatile long warned = System.nanoTime() - WARNING_INTERVAL;

  Owner(Cluster cluster, String name, Duration ttl, Duration wait) {
    this.cluster = cluster;
    this.name = Request.requireName(cluster, name);
    this.ttl = Settings.nanosOf(ttl);
    deadline = System.nanoTime() + (wait.isNegative() ? 0 : Settings.nanosOf(wait));
    Request.require(ttl.toSeconds() >= 1 && ttl.compareTo(Duration.ofDays(30)) <= 0,
        "the time to live must be at least 1s, and at most 30 days, but is " + ttl);
  }

  /** Returns a reply that has most of the time to live ahead of it, unless the lock is held. */
  Optional<Reply> acquire() throws TicketdException, InterruptedException {
    final boolean waits = waitLeft() > 0;
    try {
      return Optional.of(takeInTime());
    } catch (TicketdException | InterruptedException e) {
      boolean isHeld = e instanceof TicketdException failure && failure.is("lock-held");
      if (waits || !isHeld) finish(0, cluster.timeout / 3);
      if (isHeld) return Optional.empty();
      throw e;
    }
  }

  Request renewal(long number, Node first) {
    var request = request("PUT").with("number", number).with("ttl_ms", millisOf(ttl));
    request.first = first;
    return request;
  }

  /** Calls giveBack() once, and waits for it within the limit, even after an interrupt. */
  void finish(long number, long limit) {
    if (isDone.getAndSet(true) || polls.get() == 0) return;
    var hasEnded = new CountDownLatch(1);
    Background.run(() -> {
      try {
        giveBack(number);
      } finally {
        hasEnded.countDown();
      }
    });
    boolean isInterrupted = Thread.interrupted();
    try {
      hasEnded.await(limit, NANOSECONDS);
    } catch (InterruptedException e) {
      isInterrupted = true;
    }
    if (isInterrupted) Thread.currentThread().interrupt();
  }

  /** Counts from the request, because a wait has used an unknown part of the time to live. */
  private Reply takeInTime() throws TicketdException, InterruptedException {
    for (int lateReplies = 0; lateReplies < MAX_LATE_REPLIES; ) {
      Reply grant = take();
      try {
        if (ttl > MAX_GRANT || grant.age() >= ttl / 3) {
          grant = cluster.ask(renewal(grant.number("number"), grant.node()));
        }
        if (grant.age() < ttl / 3) return grant;
        lateReplies++;
      } catch (TicketdException e) {
        if (e.is("not-lock-holder")) {
          lateReplies++;
        } else if (waitLeft() <= 0 || !goesOnAfter(e)) {
          throw e;
        }
      }
    }
    throw new Cluster.Unavailable(
        "replies are too slow for the lock '" + name + "'. Raise its time to live");
  }

  /** Polls while the caller waits, and then tries once without waiting. */
  private Reply take() throws TicketdException, InterruptedException {
    var grant = new CompletableFuture<Reply>();
    try {
      // Thousands of waiters that begin together would time out while they connect.
      if (waitLeft() > 0 && cluster.newWaiters.tryAcquire(waitLeft(), NANOSECONDS)) {
        var hasBegun = grant.copy();
        hasBegun.whenComplete((reply, failure) -> cluster.newWaiters.release());
        Background.runAfter(Cluster.MAX_PAUSE, () -> hasBegun.complete(null));
      }
      for (int count = 0; waitLeft() > 0; count++) {
        send(count, true, grant);
        try {
          return grant.get(Math.min(POLL_INTERVAL, waitLeft()), NANOSECONDS);
        } catch (TimeoutException e) {
          continue;
        }
      }
      send(0, false, grant);
      return grant.get();
    } catch (ExecutionException e) {
      throw TicketdException.causeOf(e);
    } finally {
      grant.cancel(false);
    }
  }

  /**
   * Sends a poll or a try on a thread that nobody interrupts. The request may still arrive after
   * its owner has left the queue, and only its reply tells us to give back what it has got.
   */
  private void send(int count, boolean waits, CompletableFuture<Reply> grant) {
    var request = request("POST").with("ttl_ms", millisOf(Math.min(ttl, MAX_GRANT)));
    request.polls = polls;
    request.slots = waits ? cluster.unlimited : cluster.calls;
    request.isWanted = () -> !grant.isDone();
    if (waits) {
      request.with("wait_ms", millisOf(PLACE_TIME));
      request.wait = PLACE_TIME / 2;
      request.timeout = POLL_INTERVAL;
      request.first = cluster.node(count);
    }
    Background.run(() -> {
      try {
        Reply reply = cluster.ask(request);
        if (!grant.complete(reply) && isDone.get()) giveBack(reply.number("number"));
      } catch (TicketdException e) {
        if (!grant.isDone() && !(waits && goesOnAfter(e))) {
          grant.completeExceptionally(e);
        } else if (isDone.get() && e.is("lock-held")) {
          giveBack(0);
        }
      } catch (RuntimeException | Error e) { // Or the caller would wait forever.
        grant.completeExceptionally(e);
      }
    });
  }

  /** Returns true if a waiter goes on, and warns of an outage. */
  private boolean goesOnAfter(TicketdException e) {
    if (e.canRetry() && !e.is("lock-held") && System.nanoTime() - warned >= WARNING_INTERVAL) {
      warned = System.nanoTime();
      Background.warn("still waiting for the lock '" + name + "': " + e.getMessage());
    }
    return e.canRetry();
  }

  /** Releases the lock. With the number 0 it leaves the queue, and releases a lock that it got. */
  private void giveBack(long number) throws InterruptedException {
    var request = request("DELETE").with("number", number == 0 ? null : number);
    request.retryFor = number == 0 ? POLL_INTERVAL : ttl;
    try {
      cluster.ask(request);
    } catch (TicketdException e) {
      if (number == 0 && e.is("fencing-number-missing")
          && e.details().get("lock") instanceof Map<?, ?> lock) {
        giveBack(Long.parseLong(Json.text(lock, "number")));
      } else if (number != 0 && !e.is("not-lock-holder")) {
        Background.warn(
            "the lock '" + name + "' was not released, and will expire: " + e.getMessage());
      }
    }
  }

  private Request request(String method) {
    var request = new Request(method, reply -> method.equals("DELETE")
        ? reply.json().containsKey("held")
        : reply.text("owner").equals(id) && reply.number("number") != null, "lock", name);
    request.slots = cluster.unlimited;
    request.retryFor = POLL_INTERVAL;
    return request.with("owner", id);
  }

  private long waitLeft() {
    return deadline - System.nanoTime();
  }

  private static long millisOf(long nanos) {
    return (nanos + 999_999) / 1_000_000;
  }
}
