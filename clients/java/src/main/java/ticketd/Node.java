package ticketd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import ticketd.Cluster.Refusal;

/** Sends requests to one URL. */
final class Node {
  static final String DEFAULT_URL = "http://127.0.0.1:8000";
  private static final int MAX_REPLY_BYTES = 16 << 20;

  record Response(int status, String body, boolean isReplayed) {}

  final URI url;
  final int index;
  private final HttpClient.Builder builder;
  private final String token;
  private final AtomicReference<HttpClient> http = new AtomicReference<>();
  /** When the oldest call began that was interrupted since the last response. */
  private final AtomicReference<Long> abandoned = new AtomicReference<>();
  private volatile HttpClient lastAnswered;
  private volatile InetAddress lastAddress;
  private volatile boolean keepsConnections;

  Node(URI url, int index, HttpClient.Builder builder, String token) {
    this.url = url;
    this.index = index;
    this.builder = builder;
    http.set(builder.build());
    this.token = token;
  }

  /** Tries again if the node may have closed an idle connection. HttpClient repeats only GET. */
  Response exchange(Request request, long timeout) throws IOException, InterruptedException {
    boolean mayBeStale = keepsConnections;
    try {
      return send(request, timeout);
    } catch (IOException e) {
      keepsConnections = false;
      if (!mayBeStale || e instanceof HttpTimeoutException) throw e;
      return send(request, timeout);
    }
  }

  /** Avoids sendAsync(), whose result needs a thread of the common pool. */
  private Response send(Request request, long timeout) throws IOException, InterruptedException {
    final long began = System.nanoTime();
    var message = HttpRequest.newBuilder(URI.create(reachableUrl() + request.nextTarget()))
        .method(request.method,
            request.body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(request.body))
        .header("Accept", "application/json, application/problem+json")
        .timeout(Duration.ofNanos(timeout));
    if (!token.isEmpty()) message.header("Authorization", "Bearer " + token);
    var body = new Body();
    HttpClient client = http.get();
    try {
      var response = client.send(message.build(), head -> body);
      lastAnswered = client;
      keepsConnections = !response.headers().allValues("Connection").contains("close");
      abandoned.set(null);
      String text = body.text.get(timeout - (System.nanoTime() - began), NANOSECONDS);
      return new Response(response.statusCode(), text,
          response.headers().allValues("Idempotency-Replayed").contains("true"));
    } catch (HttpTimeoutException e) {
      // A firewall may have dropped the idle connections too. Only a new client has none.
      if (client == lastAnswered && client == http.get()) {
        http.compareAndSet(client, builder.build());
      }
      throw e;
    } catch (TimeoutException e) {
      throw new HttpTimeoutException("response timed out");
    } catch (ExecutionException | IllegalArgumentException e) {
      throw new IOException("broken response: " + e, e);
    } finally {
      body.text.cancel(false);
    }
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

  /** HttpClient finds an open connection by its address, so it needs one while lookups fail. */
  private String reachableUrl() throws UnknownHostException {
    try {
      lastAddress = InetAddress.getByName(url.getHost());
      return url.toString();
    } catch (UnknownHostException e) {
      InetAddress known = lastAddress;
      if (known == null) throw e;
      String host = known.getHostAddress();
      return url.getScheme() + "://" + (known instanceof Inet6Address ? "[" + host + "]" : host)
          + (url.getPort() < 0 ? "" : ":" + url.getPort()) + url.getRawPath();
    }
  }

  /** Lets send() return after the head, because a request's timeout does not cover the body. */
  private static final class Body implements BodySubscriber<Void> {
    final CompletableFuture<String> text = new CompletableFuture<>();
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    @Override
    public CompletionStage<Void> getBody() {
      return CompletableFuture.completedStage(null);
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      text.exceptionally(failure -> {
        subscription.cancel();
        return null;
      });
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
      for (ByteBuffer buffer : buffers) {
        var part = new byte[buffer.remaining()];
        buffer.get(part);
        bytes.writeBytes(part);
      }
      if (bytes.size() > MAX_REPLY_BYTES) onError(new IOException("the response is too long"));
    }

    @Override
    public void onError(Throwable failure) {
      text.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      text.complete(bytes.toString(UTF_8));
    }
  }
}
