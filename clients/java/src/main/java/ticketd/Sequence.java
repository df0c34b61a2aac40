package ticketd;

import static java.util.concurrent.TimeUnit.SECONDS;
import static ticketd.Request.require;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import ticketd.Cluster.Refusal;

/**
 * Issues ids. Keep it: callers that wait together share one request, and each request names the
 * largest id so far, so that a cluster that has lost data cannot repeat it.
 */
public final class Sequence {
  /**
   * Consecutive ids.
   *
   * @param first the smallest id
   * @param last the largest id, which is included
   */
  public record Range(long first, long last) {}

  /** Has the options of a sequence. */
  public static final class Builder {
    private final Cluster cluster;
    private final String name;
    private final long highest;
    private int cacheSize;
    private long max = Long.MAX_VALUE;
    private int maxCount = MAX_COUNT;

    private Builder(Cluster cluster, String name, long highest) {
      require(highest >= 0, "highest cannot be negative");
      this.cluster = cluster;
      this.name = name;
      this.highest = highest;
    }

    /**
     * Fetches up to 1,000,000 ids ahead, which go on serving during an outage. Ids are then ordered
     * only within one sequence object.
     */
    public Builder cache(int size) {
      require(0 <= size && size <= MAX_COUNT, "the cache must have from 0 to 1,000,000 ids");
      cacheSize = size;
      return this;
    }

    /** Protects a narrow column: a larger id is refused as "sequence-used-up". */
    public Builder max(long id) {
      require(id > 0, "max must be positive");
      max = id;
      return this;
    }

    /** Returns the sequence, without a request. */
    public Sequence build() {
      return new Sequence(this);
    }
  }

  /**
   * Callers that share a request. A caller joins only a group that has not been sent. So without a
   * cache, its ids are larger than all that any process got before the call.
   */
  private final class Group {
    /** Wakes all callers together. A lock or a latch would wake them one after the other. */
    final FutureTask<Long> first = new FutureTask<>(() -> serve(this.count));
    final CountDownLatch allLeft = new CountDownLatch(1);
    final AtomicInteger waiting = new AtomicInteger();
    int count;
  }

  private static final int MAX_COUNT = 1_000_000;
  private static final long PREFETCH_PAUSE = SECONDS.toNanos(1);

  private final Cluster cluster;
  private final String name; // Null for timestamps.
  private final int cacheSize;
  private final long max;
  private final int maxCount;
  // Only the sending thread uses these two. All ids are unsigned.
  private long highest;
  private CountDownLatch lastLeft = new CountDownLatch(0);

  // The monitor guards these. The spare ids come after the cached ones, and fill a whole cache.
  private final Object monitor = new Object();
  private final Deque<Group> unsent = new ArrayDeque<>();
  private boolean isSending;
  private long cachedFirst;
  private int cachedCount;
  private long spareFirst;
  private long prefetchAt = System.nanoTime();

  /**
   * Makes a sequence, without a request. Pass the largest id that you have stored, or 0. If the
   * sequence has not reached that id, its calls are refused as "sequence-behind".
   */
  public Sequence(Cluster cluster, String name, long highest) {
    this(builder(cluster, name, highest));
  }

  private Sequence(Builder options) {
    cluster = options.cluster;
    name = options.name;
    highest = options.highest;
    cacheSize = options.cacheSize;
    max = options.max;
    maxCount = options.maxCount;
  }

  /** Is like the constructor, but allows options. */
  public static Builder builder(Cluster cluster, String name, long highest) {
    return new Builder(cluster, Request.requireName(cluster, name), highest);
  }

  static Sequence ofTimestamps(Cluster cluster, long highest, int maxCount) {
    var builder = new Builder(cluster, null, highest);
    builder.maxCount = maxCount;
    return builder.build();
  }

  /** Returns a new id, which is never 0. */
  public long next() throws TicketdException, InterruptedException {
    return take(1).first();
  }

  /** Returns from 1 to 1,000,000 consecutive new ids. */
  public Range take(int count) throws TicketdException, InterruptedException {
    if (count < 1 || count > maxCount) {
      throw new IllegalArgumentException("count must be from 1 to " + maxCount);
    }
    long cached = takeCached(count);
    long first = cached != 0 ? cached : takeInGroup(count);
    long last = first + count - 1;
    if (Long.compareUnsigned(last, max) > 0) {
      throw new Refusal("sequence-used-up", "sequence '" + name + "' has reached "
          + Long.toUnsignedString(last) + ", which is above your max of " + max
          + ". Widen the column, and raise max");
    }
    return new Range(first, last);
  }

  private long takeInGroup(int count) throws TicketdException, InterruptedException {
    Group group;
    int offset;
    synchronized (monitor) {
      startSending();
      if (unsent.isEmpty() || unsent.getLast().count + count > maxCount) unsent.add(new Group());
      group = unsent.getLast();
      offset = group.count;
      group.count += count;
      group.waiting.incrementAndGet();
    }
    try {
      return group.first.get() + offset;
    } catch (ExecutionException e) {
      throw TicketdException.rethrown(e.getCause());
    } finally {
      if (group.waiting.decrementAndGet() == 0) group.allLeft.countDown();
    }
  }

  /** Call this with the monitor. */
  private void startSending() {
    if (!isSending) cluster.background.run(this::send);
    isSending = true;
  }

  /** Serves one group after the other, and then fills the cache. */
  private void send() throws InterruptedException {
    while (true) {
      synchronized (monitor) {
        isSending = !unsent.isEmpty() || needsPrefetch();
        if (!isSending) return;
      }
      // If the last callers call again, they share this request instead of just missing it.
      lastLeft.await();
      Group group;
      synchronized (monitor) {
        group = unsent.poll();
      }
      if (group == null) {
        prefetch();
      } else if (group.waiting.get() > 0) {
        lastLeft = group.allLeft;
        group.first.run();
      }
    }
  }

  private long serve(int needed) throws TicketdException, InterruptedException {
    long first = takeCached(needed);
    if (first != 0) return first;
    int count = Math.min(needed + cacheSize, maxCount);
    try {
      first = fetch(count);
    } catch (TicketdException e) {
      postponePrefetch();
      throw e;
    }
    synchronized (monitor) { // Older ids would now be out of order.
      cachedFirst = first + needed;
      cachedCount = count - needed;
      spareFirst = 0;
      prefetchAt = System.nanoTime();
    }
    return first;
  }

  /** Returns 0 if the cache is too short. */
  private long takeCached(int count) {
    synchronized (monitor) {
      if (cachedCount < count && count <= cacheSize && spareFirst != 0) {
        cachedFirst = spareFirst;
        cachedCount = cacheSize;
        spareFirst = 0;
      }
      if (cachedCount < count) return 0;
      cachedFirst += count;
      cachedCount -= count;
      if (!isSending && needsPrefetch()) startSending();
      return cachedFirst - count;
    }
  }

  /** Call this with the monitor. */
  private boolean needsPrefetch() {
    return cacheSize > 0 && spareFirst == 0 && 2 * cachedCount <= cacheSize
        && System.nanoTime() - prefetchAt >= 0 && !cluster.closing.isClosed();
  }

  private void prefetch() throws InterruptedException {
    try {
      long first = fetch(cacheSize);
      synchronized (monitor) {
        spareFirst = first;
      }
    } catch (TicketdException e) {
      postponePrefetch();
      Background.warn("cannot refill a cache of ids: " + e.getMessage());
    }
  }

  private void postponePrefetch() {
    synchronized (monitor) {
      prefetchAt = System.nanoTime() + PREFETCH_PAUSE;
    }
  }

  /** Skips the id 0, with which a new sequence begins, because ORMs read it as "not saved". */
  private long fetch(int count) throws TicketdException, InterruptedException {
    long first = ask(count);
    return first != 0 ? first : ask(1) == count ? 1 : fetch(count);
  }

  private long ask(int count) throws TicketdException, InterruptedException {
    String known = highest == 0 ? "" : Long.toUnsignedString(highest);
    var path = name == null ? new String[] {"timestamp"} : new String[] {"seq", name};
    var request = new Request("POST", reply -> reply.number("first") != null
        && reply.json().get("count") instanceof Number got && got.intValue() == count, path);
    request.mayBeRedirected = name != null;
    try {
      long first = cluster.ask(request.with("count", count).with("highest", known)).number("first");
      if (highest != 0 && Long.compareUnsigned(first, highest) <= 0) {
        String source = name == null ? "the cluster" : "the sequence";
        throw new Refusal("sequence-behind", source + " is behind your application: it has"
            + " issued " + first + ", so the node ignores `highest`. Upgrade ticketd");
      }
      highest = first + count - 1;
      return first;
    } catch (Refusal e) {
      if (e.is("no-route") && name == null) {
        throw e.with(" (timestamps need ticketd 3.0: upgrade the nodes, or check their URLs)");
      }
      String whose = name == null ? ". Your" : ". The sequence is '" + name + "', and your";
      throw e.is("sequence-behind") ? e.with(whose + " highest is " + known) : e;
    }
  }
}
