package ticketd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;

/** Sends each request to a ticketd node that works. Threads can share it. */
public final class Cluster {
  /** A response with a 4xx status, as opposed to an outage. */
  public static final class Refusal extends IOException {
    private static final long serialVersionUID = 1;
    public final int status;

    Refusal(int status, String text) {
      super(status + " " + text);
      this.status = status;
    }
  }

  static final long RETRY_MS = 15_000;

  private final List<String> nodes;
  private final String token;
  private final HttpClient http;
  private final AtomicInteger preferred = new AtomicInteger(); // The node to ask first.

  /** Needs the URLs of all nodes. The token may be null. */
  public Cluster(List<String> nodes, String token, SSLContext trust) {
    this.nodes = List.copyOf(nodes);
    this.token = token == null ? "" : token.strip();
    this.http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1)
        .proxy(HttpClient.Builder.NO_PROXY).sslContext(trust).build();
  }

  /** Asks the nodes in turn, and returns the number in the response. */
  long send(String method, String path, long perNodeMs, long totalMs)
      throws IOException, InterruptedException {
    long deadline = nowMs() + totalMs;
    var refused = new HashSet<Integer>();
    for (int node = preferred.get(); ; node = (node + 1) % nodes.size()) {
      try {
        return ask(method, nodes.get(node) + path, Math.min(perNodeMs, deadline - nowMs()));
      } catch (IOException | ExecutionException | TimeoutException | NumberFormatException e) {
        // A 409 is the cluster's decision. Other refusals may come from one node's configuration.
        if (e instanceof Refusal refusal) {
          refused.add(node);
          if (refusal.status == 409 || refused.size() > nodes.size() / 2) throw refusal;
        }
        preferred.compareAndSet(node, (node + 1) % nodes.size());
        MILLISECONDS.sleep(Math.min(50, deadline - nowMs()));
        if (nowMs() >= deadline) {
          throw new IOException("timed out: the last attempt was at " + nodes.get(node), e);
        }
      }
    }
  }

  private long ask(String method, String url, long timeoutMs)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    var request = HttpRequest.newBuilder(URI.create(url)).method(method, BodyPublishers.noBody());
    if (!token.isEmpty()) request.header("Authorization", "Bearer " + token);
    // HttpRequest's own timeout would not cover the body.
    var pending = http.sendAsync(request.build(), BodyHandlers.ofString());
    try {
      var response = pending.get(timeoutMs, MILLISECONDS);
      String text = response.body().strip();
      if (response.statusCode() / 100 == 4) throw new Refusal(response.statusCode(), text);
      if (response.statusCode() != 200) throw new IOException(response.statusCode() + " " + text);
      return method.equals("DELETE") ? 0 : Long.parseLong(text);
    } finally {
      pending.cancel(true);
    }
  }

  static String escape(String name) {
    return URLEncoder.encode(name, UTF_8).replace("+", "%20");
  }

  static long nowMs() {
    return System.nanoTime() / 1_000_000;
  }
}
