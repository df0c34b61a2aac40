package ticketd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicReference;
import ticketd.Cluster.Refusal;

/** Sends requests to one URL. It uses no proxy and follows no redirect, to protect the token. */
final class Node {
  static final String DEFAULT_URL = "http://127.0.0.1:8000";

  record Response(int status, String body, boolean isReplayed) {}

  final URI url;
  final int index;
  private final Connection.Options options;
  private final String token;
  private final Resolver resolver;
  /** The URL's path in ASCII. */
  private final String prefix;
  /** The most recently used comes first, so that the others expire. */
  private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();
  /** When the oldest call began that was interrupted since the last response. */
  private final AtomicReference<Long> abandoned = new AtomicReference<>();
  private volatile boolean isClosed;

  Node(URI url, int index, Connection.Options options, String token, Background background) {
    this.url = url;
    this.index = index;
    this.options = options;
    this.token = token;
    resolver = new Resolver(url.getHost(), background);
    prefix = URI.create(url.toASCIIString()).getRawPath();
  }

  /** Tries again if an idle connection breaks, because the node may have closed it. */
  Response exchange(Request request, long timeout) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout;
    List<InetAddress> addresses = resolver.addresses(Math.min(timeout, options.connectTimeout()));
    Connection reused = takeIdle(addresses);
    if (reused != null) {
      try {
        return send(reused, request, deadline);
      } catch (IOException e) {
        closeIdle(); // A restart or a firewall has probably ended the others too.
        if (e instanceof SocketTimeoutException) throw e;
        deadline = System.nanoTime() + timeout;
      }
    }
    return send(connect(addresses, deadline), request, deadline);
  }

  /** Closes the idle connections, and each further one after its response. */
  void close() {
    isClosed = true;
    closeIdle();
  }

  /** Tries each address in turn, with an equal share of the time that is left. */
  private Connection connect(List<InetAddress> addresses, long deadline)
      throws IOException, InterruptedException {
    long now = System.nanoTime();
    long limit = now + Math.min(deadline - now, options.connectTimeout());
    for (int left = addresses.size(); ; left--) {
      InetAddress address = addresses.get(addresses.size() - left);
      try {
        return new Connection(url, address, options, (limit - System.nanoTime()) / left);
      } catch (IOException e) {
        blame(address);
        if (left == 1) throw e;
      }
    }
  }

  private Response send(Connection connection, Request request, long deadline)
      throws IOException, InterruptedException {
    try {
      final Response response = connection.exchange(encode(request), deadline);
      if (connection.isOpen()) idle.push(connection);
      if (isClosed) closeIdle();
      abandoned.set(null);
      return response;
    } catch (IOException e) {
      blame(connection.address);
      throw e;
    }
  }

  /** Call this after a failure. Throws instead if an interrupt has caused it. */
  private void blame(InetAddress address) throws InterruptedException {
    if (Thread.interrupted()) throw new InterruptedException();
    resolver.noteFailure(address);
  }

  private byte[] encode(Request request) {
    String body = request.body == null ? "" : request.body;
    return (request.method + " " + prefix + request.nextTarget() + " HTTP/1.1\r\n"
        + "Host: " + url.getRawAuthority() + "\r\n"
        + "Accept: application/json, application/problem+json\r\n"
        + (token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n")
        + "Content-Length: " + body.getBytes(UTF_8).length + "\r\n\r\n" + body).getBytes(UTF_8);
  }

  /** Returns null if no idle connection can be used. */
  private Connection takeIdle(List<InetAddress> addresses) {
    for (Connection next = idle.poll(); next != null; next = idle.poll()) {
      if (next.isReusableFor(addresses)) return next;
      next.close();
    }
    return null;
  }

  private void closeIdle() {
    for (Connection next = idle.poll(); next != null; next = idle.poll()) next.close();
  }

  /**
   * Returns true if interrupted calls have waited long enough to blame the node. Otherwise
   * impatient callers would never leave a silent one.
   */
  boolean noteAbandoned(long began) {
    long since = abandoned.updateAndGet(oldest -> oldest == null ? (Long) began : oldest);
    return System.nanoTime() - since >= Cluster.MAX_PAUSE;
  }

  boolean isReady() throws InterruptedException {
    try {
      var response = exchange(new Request("GET", null, "readyz"), SECONDS.toNanos(1));
      return response.status == 200 && response.body.equals("ok\n");
    } catch (IOException e) {
      return false;
    }
  }

  Refusal refusalOf(Response response) {
    int status = response.status;
    var details = Json.parse(response.body);
    String name = Json.text(details, "name");
    if (name.isEmpty()) { // A proxy's refusal does not say whether a retry can help.
      return new Refusal(status + " " + excerpt(response), status, Map.of(),
          status == 408 || status == 429 || status == 507 || isOutage(status));
    }
    return new Refusal(
        status + " " + Json.text(details, "detail") + " (see docs/errors.md#" + name + ")",
        status, details, status == 504 || Boolean.TRUE.equals(details.get("retry")));
  }

  /** Describes a response that is not ticketd's. A proxy's page may quote the request. */
  String excerpt(Response response) {
    String text = token.isEmpty() ? response.body : response.body.replace(token, "...");
    text = text.substring(0, Math.min(text.length(), 500)).strip();
    boolean isDefault = url.toString().replace("localhost", "127.0.0.1").equals(DEFAULT_URL);
    return !isDefault || isOutage(response.status) ? text : text + " (port 8000 does not answer"
        + " like ticketd: give ticketd another --http-port, and set TICKETD_NODES)";
  }

  static boolean isOutage(int status) {
    return 502 <= status && status <= 504;
  }
}
