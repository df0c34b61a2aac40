package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import ticketd.Request.Reply;

/** Sends the requests of one turn at a lock. Times are in nanoseconds. */
final class Owner {
  /** The end of a poll or a try. It has either a grant or a failure. */
  private record Outcome(Reply grant, Throwable failure, boolean isLast) {}

  // Polls overlap, at different nodes. Each keeps the waiter's place for PLACE_TIME, and is
  // answered after half of that time. After two silent nodes, a third is still in time.
  static final long POLL_INTERVAL = SECONDS.toNanos(3);
  private static final long PLACE_TIME = 4 * POLL_INTERVAL;
  // A take may arrive after its owner has died. So it asks for at most this long, and a renewal
  // asks for the rest.
  private static final long MAX_GRANT = SECONDS.toNanos(10);
  private static final long WARNING_INTERVAL = SECONDS.toNanos(10);
  private static final int MAX_LATE_REPLIES = 3;
  private static final Duration MAX_TTL = Duration.ofDays(30);

  final Cluster cluster;
  final String name;
  final long ttl;
  private final String text;
  private final long hold;
  /** Takes the host from the environment, because InetAddress.getLocalHost() may wait for DNS. */
  private final String id = System.getenv().getOrDefault("HOSTNAME", "java") + ":"
      + ProcessHandle.current().pid() + ":" + UUID.randomUUID();
  private final long deadline;
  private final AtomicLong polls = new AtomicLong();
  /** The owner has given up, or has released the lock. */
  private final AtomicBoolean isDone = new AtomicBoolean();
  private volatile long warned = System.nanoTime() - WARNING_INTERVAL;
  /** No request may free the lock before this time. */
  private volatile long holdEnd = System.nanoTime();
  /** Gets the outcomes of the current take, and is null between takes. */
  private volatile BlockingQueue<Outcome> outcomes;
  /** The next poll needs one of these slots, unless this is null. Only the caller uses it. */
  private Semaphore pollSlots;

  Owner(Cluster cluster, String name, Duration ttl, Duration wait, String text, Duration hold) {
    this.cluster = cluster;
    this.name = Request.requireName(cluster, name);
    this.ttl = Settings.nanosOf(ttl);
    this.text = text;
    this.hold = Settings.nanosOf(hold);
    deadline = System.nanoTime() + (wait.isNegative() ? 0 : Settings.nanosOf(wait));
    Request.require(ttl.toSeconds() >= 1 && ttl.compareTo(MAX_TTL) <= 0,
        "the time to live must be at least 1s, and at most 30 days, but is " + ttl);
    Request.require(hold.compareTo(MAX_TTL) <= 0, "hold must be at most 30 days, but is " + hold);
  }

  /** Returns a reply that has most of the time to live ahead of it, unless the lock is held. */
  Optional<Reply> acquire() throws TicketdException, InterruptedException {
    final boolean waits = waitLeft() > 0;
    try {
      Reply grant = takeInTime();
      holdEnd = System.nanoTime() + hold;
      return Optional.of(grant);
    } catch (TicketdException | InterruptedException e) {
      boolean isHeld = e instanceof TicketdException failure && failure.is("lock-held");
      if (waits || !isHeld) finish(0, cluster.timeout / 3);
      if (isHeld) return Optional.empty();
      throw e;
    }
  }

  Request renewal(long number, long time, Node first) {
    var request = request("PUT").with("number", number).with("ttl_ms", millisOf(time));
    request.first = first;
    return request;
  }

  /** Calls giveBack() once, and waits for it within the limit, even after an interrupt. */
  void finish(long number, long limit) {
    if (isDone.getAndSet(true) || polls.get() == 0) return;
    var hasEnded = new CountDownLatch(1);
    cluster.background.run(() -> {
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
        if (ttl > MAX_GRANT || hold > 0 || grant.age() >= ttl / 3) {
          grant = cluster.ask(renewal(grant.number("number"), Math.max(ttl, hold), grant.node()));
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
    var queue = new LinkedBlockingQueue<Outcome>();
    Runnable onClose = () -> queue.add(new Outcome(null, new Cluster.Closed(), true));
    outcomes = queue;
    // Thousands of waiters that begin together would time out while they connect.
    pollSlots = cluster.newWaiters;
    cluster.closing.add(onClose);
    try {
      for (int count = 0; waitLeft() > 0; count++) {
        Reply grant = poll(count);
        if (grant != null) return grant;
      }
      send(0, false);
      return awaitGrant(Long.MAX_VALUE);
    } finally {
      outcomes = null;
      cluster.closing.remove(onClose);
    }
  }

  /** Returns null when the next poll is due, or when the wait is over. */
  private Reply poll(int count) throws TicketdException, InterruptedException {
    Semaphore slots = pollSlots == null ? cluster.unlimited : pollSlots;
    pollSlots = null;
    if (!slots.tryAcquire(waitLeft(), NANOSECONDS)) return null;
    try {
      send(count, true);
      Reply grant = awaitGrant(Math.min(Cluster.MAX_PAUSE, waitLeft()));
      if (grant != null) return grant;
    } finally {
      slots.release();
    }
    return awaitGrant(Math.min(POLL_INTERVAL - Cluster.MAX_PAUSE, waitLeft()));
  }

  /** Returns null after the time. Throws a failure that ends the wait. */
  private Reply awaitGrant(long nanos) throws TicketdException, InterruptedException {
    for (long began = System.nanoTime(); ; ) {
      Outcome outcome = outcomes.poll(nanos - (System.nanoTime() - began), NANOSECONDS);
      if (outcome == null) return null;
      if (outcome.grant != null) return outcome.grant;
      TicketdException failure = TicketdException.rethrown(outcome.failure);
      if (outcome.isLast || !goesOnAfter(failure)) throw failure;
      if (failure.is("lock-queue-full")) pollSlots = cluster.overflow;
    }
  }

  /**
   * Sends a poll or a try on a thread that nobody interrupts. The request may still arrive after
   * its owner has left the queue, and only its reply tells us to give back what it has got.
   */
  private void send(int count, boolean waits) {
    final BlockingQueue<Outcome> queue = outcomes;
    var request = request("POST").with("ttl_ms", millisOf(Math.min(ttl, MAX_GRANT)));
    request.with("text", text);
    request.polls = polls;
    request.slots = waits ? cluster.unlimited : cluster.calls;
    request.isWanted = () -> outcomes == queue;
    if (waits) {
      request.with("wait_ms", millisOf(PLACE_TIME));
      request.wait = PLACE_TIME / 2;
      request.timeout = POLL_INTERVAL;
      request.first = cluster.node(count);
    }
    cluster.background.run(() -> {
      try {
        Reply reply = cluster.ask(request);
        queue.add(new Outcome(reply, null, true));
        if (isDone.get()) giveBack(reply.number("number"));
      } catch (TicketdException e) {
        queue.add(new Outcome(null, e, !waits));
        if (isDone.get() && e.is("lock-held")) giveBack(0);
      } catch (RuntimeException | Error e) { // Or the caller would wait forever.
        queue.add(new Outcome(null, e, true));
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
    long holdLeft = holdEnd - System.nanoTime();
    if (holdLeft > 0) {
      if (holdLeft < ttl) cluster.background.run(() -> giveBackAfterHold(number));
      return;
    }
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

  /** The last renewal may reach beyond the hold, and would then block the next run. */
  private void giveBackAfterHold(long number) throws InterruptedException {
    if (!cluster.closing.await(holdEnd - System.nanoTime())) giveBack(number);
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

  static long millisOf(long nanos) {
    return (nanos + 999_999) / 1_000_000;
  }
}
