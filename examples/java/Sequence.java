package ticketd;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/** Issues ids. Threads can share it. */
public final class Sequence {
  private final Cluster cluster;
  private final String name;
  private final AtomicLong highest;

  /** Needs the largest id in your table, or 0 if the table is empty. */
  public Sequence(Cluster cluster, String name, long highest) {
    this.cluster = cluster;
    this.name = name;
    this.highest = new AtomicLong(highest);
  }

  /** Returns a new id, which is never 0. */
  public long next() throws IOException, InterruptedException {
    long known = highest.get();
    String path = "/seq/" + Cluster.escape(name) + "?highest=" + (known == 0 ? "" : known);
    long id = cluster.send("POST", path, 3000, Cluster.RETRY_MS);
    // A new sequence begins at 0, which Hibernate reads as "not saved".
    if (id == 0) id = cluster.send("POST", path, 3000, Cluster.RETRY_MS);
    if (id <= known) {
      throw new Cluster.Refusal(409, "the sequence is behind your id " + known
          + ", and the node ignores that. Install ticketd 1.3.0 or later");
    }
    highest.accumulateAndGet(id, Math::max);
    return id;
  }
}
