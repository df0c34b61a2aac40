package ticketd;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import ticketd.Request.Reply;

/**
 * Sends each request to one node after the other, until one of them decides. Create it once, and
 * pass it to a {@link Sequence}, {@link Timestamps}, a {@link Lock} or a {@link Series}. Threads
 * can share all of them.
 */
public final class Cluster implements AutoCloseable {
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

  /** Means that the cluster was closed before the call had ended. */
  public static final class Closed extends TicketdException {
    private static final long serialVersionUID = 1;

    Closed() {
      super("the client is closed", 0, Map.of(), false);
    }
  }

  /** The status for a certificate that fails its check. Proxies such as nginx use it too. */
  private static final int UNTRUSTED = 495;
  /** Even a hurried request gets this many. One URL may be a proxy for several nodes. */
  private static final int MIN_ATTEMPTS = 3;
  // After each round in which all nodes have failed, a call pauses twice as long.
  private static final long MIN_PAUSE = MILLISECONDS.toNanos(2);
  static final long MAX_PAUSE = MILLISECONDS.toNanos(100);

  final long timeout;
  final Background background = new Background();
  final Alarms alarms = new Alarms(background);
  final Closing closing = new Closing();
  // These many attempts may be under way, because each needs a connection. Others wait in order.
  final Semaphore calls = new Semaphore(64, true);
  final Semaphore newWaiters = new Semaphore(64, true);
  /** For waiters that have found a lock's queue full. */
  final Semaphore overflow = new Semaphore(1, true);
  final Semaphore renewals = new Semaphore(256, true);
  final Semaphore unlimited = new Semaphore(Integer.MAX_VALUE);
  private final long retryFor;
  private final String source;
  private final boolean isThrowaway;
  private final List<Node> nodes;
  private final Preference preference;
  private volatile long served = System.nanoTime();
  private volatile boolean wasServed;

  /** Reads all settings from the variables that {@link Settings} lists. */
  public Cluster() {
    this(builder());
  }

  /** Is short for {@link #builder} with these three settings, each of which may be null. */
  public Cluster(List<String> nodes, String token, SSLContext trust) {
    this(builder().nodes(nodes).token(token).trust(trust));
  }

  Cluster(Settings settings) {
    this(settings, Settings.throwawayUrl());
  }

  /** The URL of a throwaway node replaces the nodes of the settings, unless it is null. */
  Cluster(Settings given, String throwaway) {
    isThrowaway = throwaway != null;
    Settings settings = isThrowaway ? given.withOnly(throwaway) : given;
    timeout = settings.timeoutNanos();
    retryFor = settings.retryNanos();
    source = settings.source();
    nodes = settings.newNodes(background, alarms);
    preference = new Preference(nodes, background);
  }

  /** Returns empty settings. End with {@link Settings#build}. */
  public static Settings builder() {
    return new Settings();
  }

  /**
   * Ends all waits for locks, stops renewing, and completes each holder's {@link Lock#lost}. It
   * releases no lock, because a job may still run, so {@link Lock#close} goes on working. All other
   * calls throw {@link Closed}. Each thread and connection ends with its current request.
   */
  @Override
  public void close() {
    background.endIdleThreads();
    nodes.forEach(Node::close);
    closing.close();
  }

  /** Returns the node that is this far past the preferred one. */
  Node node(int distance) {
    return nodes.get((preference.first() + distance) % nodes.size());
  }

  /** Follows the rules under "When to ask another node" in docs/reference/libraries.md. */
  Reply ask(Request request) throws TicketdException, InterruptedException {
    final int size = nodes.size();
    var failures = new Failures(size);
    final Semaphore slots = request.slots != null ? request.slots : calls;
    long began = admitFirst(slots);
    Node node = request.first != null ? request.first : node(0);
    for (long pause = MIN_PAUSE; ; node = nodes.get((node.index + 1) % size)) {
      try {
        if (!request.isWanted.getAsBoolean()) throw new InterruptedException();
        if (closing.isClosed() && !request.method.equals("DELETE")) throw new Closed();
        return askNode(node, request);
      } catch (InterruptedException e) {
        if (request.isWanted.getAsBoolean() && node.noteAbandoned(began)) {
          preference.move(node.index, (node.index + 1) % size);
        }
        throw e;
      } catch (TicketdException failure) {
        if (failure.isDecision() || failure instanceof Closed) throw failure;
        preference.move(node.index, (node.index + 1) % size);
        boolean mayHurry = failures.count + 1 >= Math.max(size, MIN_ATTEMPTS);
        long limit = mayHurry ? Math.min(retryFor, request.retryFor) : retryFor;
        failures.add(failure, System.nanoTime() - began >= limit);
      } finally {
        slots.release();
      }
      if (failures.count % size == 0) {
        NANOSECONDS.sleep(pause);
        pause = Math.min(2 * pause, MAX_PAUSE);
      }
      slots.acquire();
    }
  }

  /**
   * Gets a slot, and returns the time. Fails during a long outage, or a queue of thousands would
   * take hours to end, one timeout after the other.
   */
  private long admitFirst(Semaphore slots) throws Unavailable, InterruptedException {
    long called = System.nanoTime();
    slots.acquire();
    long now = System.nanoTime();
    long outage = Math.min(now - called, now - served);
    if (outage <= retryFor || outage / nodes.size() <= timeout) return now;
    slots.release();
    throw new Unavailable("no node has served the requests before this one" + source);
  }

  /** Makes one attempt. Throws Unavailable if the same node may soon do better. */
  private Reply askNode(Node node, Request request) throws TicketdException, InterruptedException {
    final long sent = System.nanoTime();
    Node.Response response = exchange(node, request);
    int status = response.status();
    Refusal refusal = status == 200 ? null : node.refusalOf(response);
    boolean isRetried = Node.isOutage(status) && !refusal.isDecision()
        || request.mayBeRedirected && (status == 301 || status == 307 || status == 308);
    if (!isRetried) {
      served = System.nanoTime();
      wasServed = true;
    }
    if (refusal != null) {
      throw !isRetried ? refusal : new Unavailable(node.url + ": " + refusal.getMessage() + source,
          refusal.is("") ? 0 : status, refusal.details());
    }
    var reply = new Reply(Json.parse(response.body()), response.isReplayed(), sent, node);
    if (!request.isExpected.test(reply)) {
      throw new Unavailable(node.url + ": unexpected response: " + node.excerpt(response) + source);
    }
    return reply;
  }

  private Node.Response exchange(Node node, Request request)
      throws TicketdException, InterruptedException {
    ThrowawayNode throwaway = isThrowaway ? null : ThrowawayNode.newest();
    Node target = throwaway == null ? node : throwaway.cluster().node(0);
    try {
      return background.call(
          () -> target.exchange(request, Math.min(timeout, request.timeout) + request.wait));
    } catch (IOException e) {
      String text = target.url + ": " + e + source;
      // After a first response the CA file is right, and the URL may lead to other nodes too.
      TicketdException failure = e.getCause() instanceof CertificateException && !wasServed
          ? new Refusal(UNTRUSTED + " " + text + ". Check TICKETD_TLS_CA or caFile", UNTRUSTED,
              Map.of(), false)
          : new Unavailable(text);
      throw (TicketdException) failure.initCause(e);
    }
  }
}
