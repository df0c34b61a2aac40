package ticketd;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import ticketd.Request.Reply;

/**
 * Sends each request to one node after the other, until one of them decides. Create it once, and
 * pass it to a {@link Sequence}, a {@link Lock} or a {@link Series}. Threads can share all four.
 */
public final class Cluster {
  /** Means that ticketd or a proxy has refused a request. */
  public static final class Refusal extends TicketdException {
    private static final long serialVersionUID = 1;

    Refusal(String message, int status, Map<String, Object> details, boolean canRetry) {
      super(message, status, details, canRetry);
    }

    /** Makes a refusal that the library has found by itself. */
    Refusal(String name, String text) {
      this("409 " + text + " (see docs/errors.md#" + name + ")", 409, Map.of("name", name), false);
    }
  }

  /** Means that no node has served a request in time. It may have a name, such as "paused". */
  public static final class Unavailable extends TicketdException {
    private static final long serialVersionUID = 1;

    Unavailable(String message, int status, Map<String, Object> details) {
      super(message, status, details, true);
    }

    Unavailable(String message) {
      this(message, 0, Map.of());
    }
  }

  /** The number of attempts that may be under way. Further callers wait in order. */
  private static final int SLOTS = 64;
  /** Even a hurried request gets this many. One URL may be a proxy for several nodes. */
  private static final int MIN_ATTEMPTS = 3;
  // After each round in which all nodes have failed, a call pauses twice as long.
  private static final long MIN_PAUSE = MILLISECONDS.toNanos(2);
  static final long MAX_PAUSE = MILLISECONDS.toNanos(100);

  final long timeout;
  /** The slots for the first poll of each waiter. */
  final Semaphore newWaiters = new Semaphore(SLOTS, true);
  private final Semaphore slots = new Semaphore(SLOTS, true);
  private final long retryFor;
  private final String source;
  private final List<Node> nodes;
  private final Preference preference;
  private volatile long answered = System.nanoTime();

  /** Reads all settings from the variables that {@link Settings} lists. */
  public Cluster() {
    this(builder());
  }

  /** Is short for {@link #builder} with these three settings, each of which may be null. */
  public Cluster(List<String> nodes, String token, SSLContext trust) {
    this(builder().nodes(nodes).token(token).trust(trust));
  }

  Cluster(Settings settings) {
    timeout = settings.timeoutNanos();
    retryFor = settings.retryNanos();
    source = settings.source();
    nodes = settings.newNodes();
    preference = new Preference(nodes);
  }

  /** Returns empty settings. End with {@link Settings#build}. */
  public static Settings builder() {
    return new Settings();
  }

  /** Follows the rules under "When to ask another node" in docs/examples.md. */
  Reply ask(Request request) throws TicketdException, InterruptedException {
    final long called = System.nanoTime();
    var failures = new Failures(nodes.size());
    long began = called;
    int index = 0;
    for (long pause = MIN_PAUSE; ; ) {
      admit(request, called);
      if (failures.count == 0) {
        began = System.nanoTime();
        index = (preference.first() + request.skippedNodes) % nodes.size();
      }
      try {
        return askNode(index, request);
      } catch (InterruptedException e) { // Or impatient callers would never leave a silent node.
        preference.moveTo((index + 1) % nodes.size());
        throw e;
      } catch (TicketdException failure) {
        if (failure.isDecision()) {
          throw failure;
        }
        index = (index + 1) % nodes.size();
        preference.moveTo(index);
        failures.add(failure);
        boolean mayHurry = failures.count >= Math.max(nodes.size(), MIN_ATTEMPTS);
        long limit = mayHurry ? Math.min(retryFor, request.retryFor) : retryFor;
        failures.throwIfFinal(failure, System.nanoTime() - began >= limit);
      } finally {
        slots.release(request.isUrgent ? 0 : 1);
      }
      if (failures.endsRound()) {
        NANOSECONDS.sleep(pause);
        pause = Math.min(2 * pause, MAX_PAUSE);
      }
    }
  }

  /**
   * Gets a slot, but fails during a long silence of all nodes. Otherwise a queue of thousands would
   * take hours to end, one timeout after the other.
   */
  private void admit(Request request, long called) throws Unavailable, InterruptedException {
    if (!request.isUrgent) {
      slots.acquire();
    }
    long now = System.nanoTime();
    long silence = request.isUrgent ? 0 : Math.min(now - called, now - answered);
    boolean isHopeless = silence > retryFor && silence / nodes.size() > timeout;
    if (isHopeless || !request.isWanted.getAsBoolean()) {
      slots.release(request.isUrgent ? 0 : 1);
      throw new Unavailable("no node has answered in time" + source);
    }
  }

  /** Makes one attempt. Throws Unavailable if the same node may soon do better. */
  private Reply askNode(int index, Request request) throws TicketdException, InterruptedException {
    Node node = nodes.get(index);
    final long sent = System.nanoTime();
    Node.Response response;
    try {
      response = node.exchange(request, Math.min(timeout, request.timeout) + request.wait);
    } catch (IOException e) {
      throw (Unavailable) new Unavailable(node.url + ": " + e + source).initCause(e);
    }
    answered = System.nanoTime();
    int status = response.status();
    if (status != 200) {
      Refusal refusal = node.refusalOf(response);
      boolean isRedirect = request.mayBeRedirected && List.of(301, 307, 308).contains(status);
      throw !Node.isOutage(status) && !isRedirect ? refusal : new Unavailable(
          node.url + ": " + refusal.getMessage() + source, refusal.name().isEmpty() ? 0 : status,
          refusal.details());
    }
    var reply = new Reply(Json.parse(response.body()), response.isReplayed(), sent);
    if (!request.isExpected.test(reply)) {
      throw new Unavailable(node.url + ": unexpected response: " + node.excerpt(response) + source);
    }
    preference.noteAnswer(index, sent);
    return reply;
  }
}
