// Takes a number of a series: java Take.java SERIES REFERENCE [PERIOD]
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

public class Take {
  static final String[] NODES =
      System.getenv().getOrDefault("NODES", "http://127.0.0.1:8000").split(",");
  static final long RETRY_SECONDS =
      Long.parseLong(System.getenv().getOrDefault("RETRY_SECONDS", "15"));
  static final HttpClient CLIENT = HttpClient.newHttpClient();

  /** Asks one node after the other until one decides. After an error, it is safe to call again. */
  static String take(String series, String reference, String period)
      throws IOException, InterruptedException {
    String path = "/series/" + encode(series) + "/refs/" + encode(reference)
        + (period.isEmpty() ? "" : "?period=" + encode(period));
    long deadline = System.nanoTime() + SECONDS.toNanos(RETRY_SECONDS);
    for (int attempt = 0; ; attempt++) {
      String node = NODES[attempt % NODES.length];
      var request = HttpRequest.newBuilder(URI.create(node + path)).PUT(BodyPublishers.noBody());
      var pending = CLIENT.sendAsync(request.build(), BodyHandlers.ofString());
      String failure;
      try {
        var response = pending.get(3, SECONDS); // the timeout of a request does not cover the body
        int status = response.statusCode();
        // Without a length, a number that was cut off would look complete.
        boolean hasLength = response.headers().firstValue("Content-Length").isPresent();
        if (status == 200 && hasLength) return response.body();
        failure = node + ": " + status + " " + response.body();
        if (status != 200 && (status < 502 || status > 504)) throw new IOException(failure);
      } catch (ExecutionException | TimeoutException error) {
        pending.cancel(true);
        failure = node + ": " + error;
      }
      if (System.nanoTime() - deadline > 0) throw new IOException(failure);
      Thread.sleep(100);
    }
  }

  /** URLEncoder writes a space as +, but in a path that is a plus sign. */
  static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    System.out.println(take(args[0], args[1], args.length > 2 ? args[2] : ""));
  }
}
