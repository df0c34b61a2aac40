package ticketd;

import java.time.Instant;
import java.util.Optional;
import ticketd.Lock.Holder;
import ticketd.Request.Reply;

/** Follows the holders of a lock, for one thread. Get it from {@link Lock#watch}. */
public final class LockWatch {
  private final Cluster cluster;
  private final String name;
  /** The last number that was reported, 0 for a free lock, or null before the first report. */
  private Long known;

  LockWatch(Cluster cluster, String name) {
    this.cluster = cluster;
    this.name = Request.requireName(cluster, name);
  }

  /**
   * Returns the current holder first, and then waits for each change, also through outages. The
   * result is empty if the lock is free. It may miss a brief holder.
   */
  public Optional<Holder> next() throws TicketdException, InterruptedException {
    while (true) {
      try {
        Optional<Holder> holder = read();
        Long before = known;
        known = holder.map(Holder::number).orElse(0L);
        if (!known.equals(before)) return holder;
      } catch (TicketdException e) {
        if (!e.canRetry()) throw e;
        Background.warn("cannot see who holds the lock '" + name + "': " + e.getMessage());
        cluster.closing.await(Cluster.MAX_PAUSE);
      }
    }
  }

  /** After the first report, waits a few seconds for a change. */
  Optional<Holder> read() throws TicketdException, InterruptedException {
    var request = new Request("GET",
        reply -> reply.text("name").equals(name) && reply.number("number") != null, "lock", name);
    if (known != null) {
      request.with("number", known).with("wait_ms", Owner.millisOf(Owner.POLL_INTERVAL));
      request.wait = Owner.POLL_INTERVAL;
      request.slots = cluster.unlimited;
    }
    try {
      Reply held = cluster.ask(request);
      return Optional.of(new Holder(held.number("number"), held.text("owner"), held.text("text"),
          Instant.parse(held.text("since"))));
    } catch (Cluster.Refusal e) {
      if (e.is("lock-free")) return Optional.empty();
      throw e;
    }
  }
}
