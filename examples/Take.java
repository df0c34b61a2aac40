// Takes a number of a series: java Take.java SERIES REFERENCE [YYYY-MM-DD [HIGHEST]]
// The reference is a random UUID that you have stored with the document. HIGHEST is the newest
// number that you have stored, so that a series that has fallen behind does not repeat it.
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.FileInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.StringJoiner;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

public class Take {
  static final String[] NODES =
      System.getenv().getOrDefault("NODES", "http://127.0.0.1:8000").split(",");
  static final long RETRY_SECONDS =
      Long.parseLong(System.getenv().getOrDefault("RETRY_SECONDS", "15"));
  static final String TOKEN = System.getenv().getOrDefault("TICKETD_TOKEN", "").strip();
  static final String TLS_CA = System.getenv().getOrDefault("TICKETD_TLS_CA", "");
  static final HttpClient CLIENT = newClient();

  /** Asks one node after the other until one decides. After an error, it is safe to call again. */
  static String take(String series, String reference, String date, String highest)
      throws IOException, InterruptedException {
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    if (!date.isEmpty()) query.add("date=" + encode(date));
    if (!highest.isEmpty()) query.add("highest=" + encode(highest));
    String path = "/series/" + encode(series) + "/refs/" + encode(reference) + query;
    long deadline = System.nanoTime() + SECONDS.toNanos(RETRY_SECONDS);
    for (int attempt = 0; ; attempt++) {
      String node = NODES[attempt % NODES.length];
      var request = HttpRequest.newBuilder(URI.create(node + path)).PUT(BodyPublishers.noBody());
      request.header("Accept", "application/json");
      if (!TOKEN.isEmpty()) request.header("Authorization", "Bearer " + TOKEN);
      var pending = CLIENT.sendAsync(request.build(), BodyHandlers.ofString());
      String failure;
      try {
        var response = pending.get(3, SECONDS); // the timeout of a request does not cover the body
        int status = response.statusCode();
        String text = field(response.body(), "text");
        boolean isOurs = reference.equals(field(response.body(), "reference"));
        if (status == 200 && isOurs && text != null) return text;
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

  /** For a caller that has stored no number yet. */
  static String take(String series, String reference, String date)
      throws IOException, InterruptedException {
    return take(series, reference, date, "");
  }

  /** Returns a client that uses no redirect or proxy, so that the token goes only to NODES. */
  static HttpClient newClient() {
    var builder = HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NEVER)
        .proxy(HttpClient.Builder.NO_PROXY);
    if (TLS_CA.isEmpty()) return builder.build();
    try (var file = new FileInputStream(TLS_CA)) {
      var authorities = KeyStore.getInstance(KeyStore.getDefaultType());
      authorities.load(null, null);
      for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(file)) {
        authorities.setCertificateEntry("authority-" + authorities.size(), certificate);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(authorities);
      var tls = SSLContext.getInstance("TLS");
      tls.init(null, trust.getTrustManagers(), null);
      return builder.sslContext(tls).build();
    } catch (IOException | GeneralSecurityException error) {
      throw new IllegalStateException("cannot use " + TLS_CA, error);
    }
  }

  /** Returns a string field, or null. The JDK has no JSON parser: use your own if you have one. */
  static String field(String json, String name) {
    var value = Pattern.compile('"' + name + "\":\\s*\"((?:[^\"\\\\]|\\\\.)*+)\"").matcher(json);
    if (!value.find()) return null;
    return Pattern.compile("\\\\u(\\p{XDigit}{4})|\\\\[\"\\\\bfnrt]").matcher(value.group(1))
        .replaceAll(escape -> Matcher.quoteReplacement(escape.group(1) == null
            ? escape.group().translateEscapes()
            : Character.toString(Integer.parseInt(escape.group(1), 16))));
  }

  /** URLEncoder writes a space as +, but in a path that is a plus sign. */
  static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    String date = args.length > 2 ? args[2] : "";
    System.out.println(take(args[0], args[1], date, args.length > 3 ? args[3] : ""));
  }
}
