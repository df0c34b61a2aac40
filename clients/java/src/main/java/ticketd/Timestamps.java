package ticketd;

import java.util.Objects;

/**
 * Issues ordered ids that are also the time, in microseconds since 1970. Keep it, like a {@link
 * Sequence}.
 */
public final class Timestamps {
  private static final int MAX_COUNT = 1000;

  private final Sequence ids;

  /**
   * Makes a source of timestamps, without a request. Pass the largest one that you have stored, or
   * 0. While the cluster has not passed it, calls are refused as "sequence-behind".
   */
  public Timestamps(Cluster cluster, long highest) {
    ids = Sequence.ofTimestamps(Objects.requireNonNull(cluster, "cluster"), highest, MAX_COUNT);
  }

  /** Returns a timestamp that is larger than all that any client got before the call. */
  public long next() throws TicketdException, InterruptedException {
    return ids.next();
  }

  /** Returns from 1 to 1,000 consecutive new timestamps. */
  public Sequence.Range take(int count) throws TicketdException, InterruptedException {
    return ids.take(count);
  }
}
