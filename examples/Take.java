// A client for ticketd's series. Copy this file into your program, and add a package declaration.
//
// To try it: java Take.java SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]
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
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

public class Take {
  /** A refusal, or says that no node has answered in time. */
  public static final class Failure extends IOException {
    private static final long serialVersionUID = 1;
    private final int status;
    private final String body;

    private Failure(String message, int status, String body) {
      super(message);
      this.status = status;
      this.body = body;
    }

    /** Returns a name such as "period-closed", or "" unless ticketd itself has refused. */
    public String name() {
      return detail("name");
    }

    /** Returns 0 if no node has answered. */
    public int status() {
      return status;
    }

    /** Returns true if the same call may succeed later. This one may have taken effect. */
    public boolean retry() {
      if (name().isEmpty()) return List.of(0, 408, 429, 507).contains(status);
      return Pattern.compile("\"retry\":\\s*true").matcher(body).find();
    }

    /** Returns a value of the refusal, such as "earliest_date", or "". */
    public String detail(String name) {
      return field(body, name);
    }
  }

  /** Talks to one cluster. Create it once: threads can share it. */
  public static final class Client {
    private final List<String> nodes;
    private final String token;
    private final Duration retryFor;
    private final HttpClient http;
    private volatile int preferred; // the index of the node to ask first

    /** Reads its settings from the environment. */
    public Client() {
      this(List.of(either(System.getenv("NODES"), "http://127.0.0.1:8000").split(",")),
          System.getenv("TICKETD_TOKEN"), System.getenv("TICKETD_TLS_CA"),
          Duration.ofSeconds(Long.parseLong(either(System.getenv("RETRY_SECONDS"), "15"))));
    }

    /** The token and the file with the certificate authorities may be null. */
    public Client(List<String> nodes, String token, String caFile, Duration retryFor) {
      this.nodes = nodes.stream().map(node -> node.strip().replaceAll("/+$", "")).toList();
      this.token = either(token, "").strip();
      this.retryFor = retryFor;
      this.http = newHttpClient(either(caFile, ""));
    }

    /** Creates the series unless it exists. The definition has keys such as "format". */
    public void create(String series, Map<String, String> definition)
        throws Failure, InterruptedException {
      put(target(definition, series), reply -> field(reply, "name").equals(series));
    }

    /**
     * Gives the reference the next number, or returns the one that it has.
     *
     * @param reference a random UUID that you have stored with the document
     * @param options any of "date", "fingerprint", "period" and "highest". That is your newest
     *     number, so that a series that has fallen behind does not repeat it.
     */
    public String take(String series, String reference, Map<String, String> options)
        throws Failure, InterruptedException {
      String document = put(target(options, series, "refs", reference),
          reply -> isDocument(reply, reference, "issued") && !field(reply, "text").isEmpty());
      return field(document, "text");
    }

    /** Voids the reference and its number. Pass the fingerprint of its take, or null. */
    public void voidReference(String series, String reference, String reason, String fingerprint)
        throws Failure, InterruptedException {
      var parameters = Map.of("reason", reason, "fingerprint", either(fingerprint, ""));
      put(target(parameters, series, "refs", reference, "void"),
          reply -> isDocument(reply, reference, "void"));
    }

    /** Asks one node after the other until one refuses, or sends the expected reply. */
    private String put(String target, Predicate<String> isExpected)
        throws Failure, InterruptedException {
      long deadline = System.nanoTime() + retryFor.toNanos();
      Failure named = null; // says more than the silence of another node
      for (int index = preferred; ; ) {
        String node = nodes.get(index);
        var request = HttpRequest.newBuilder(URI.create(node + target));
        request.PUT(BodyPublishers.noBody());
        request.header("Accept", "application/json, application/problem+json");
        if (!token.isEmpty()) request.header("Authorization", "Bearer " + token);
        var pending = http.sendAsync(request.build(), BodyHandlers.ofString());
        String cause;
        try {
          var response = pending.get(3, SECONDS); // a request's own timeout does not cover the body
          int status = response.statusCode();
          String body = response.body();
          if (status == 200 && isExpected.test(body)) return body;
          cause = status + " " + either(field(body, "detail"), body);
          if (status != 200) {
            var refusal = new Failure(cause, status, body);
            if (status < 502 || status > 504) throw refusal;
            if (!refusal.name().isEmpty()) named = refusal;
          }
        } catch (ExecutionException | TimeoutException error) {
          pending.cancel(true);
          cause = error.toString();
        }
        preferred = index = (index + 1) % nodes.size();
        if (System.nanoTime() - deadline > 0) {
          throw named != null ? named : new Failure(node + ": " + cause, 0, "");
        }
        Thread.sleep(100);
      }
    }
  }

  private static boolean isDocument(String reply, String reference, String state) {
    return field(reply, "reference").equals(reference) && field(reply, "state").equals(state);
  }

  private static String target(Map<String, String> parameters, String... segments) {
    var path = new StringBuilder("/series");
    for (String segment : segments) {
      if (segment == null || segment.isEmpty()) {
        throw new IllegalArgumentException("the series or the reference is missing");
      }
      path.append('/').append(encode(segment));
    }
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    parameters.forEach((name, value) -> {
      if (value != null && !value.isEmpty()) query.add(encode(name) + "=" + encode(value));
    });
    return path.append(query).toString();
  }

  /** Returns a client that uses no redirect or proxy, so the token goes only to the nodes. */
  private static HttpClient newHttpClient(String caFile) {
    var builder = HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NEVER)
        .proxy(HttpClient.Builder.NO_PROXY);
    if (caFile.isEmpty()) return builder.build();
    try (var file = new FileInputStream(caFile)) {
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
      throw new IllegalArgumentException("cannot use " + caFile, error);
    }
  }

  /** Returns a string field, or "". The JDK has no JSON parser: use your own if you have one. */
  private static String field(String json, String name) {
    var value = Pattern.compile('"' + name + "\":\\s*\"((?:[^\"\\\\]|\\\\.)*+)\"").matcher(json);
    if (!value.find()) return "";
    return Pattern.compile("\\\\u(\\p{XDigit}{4})|\\\\[\"\\\\bfnrt]").matcher(value.group(1))
        .replaceAll(escape -> Matcher.quoteReplacement(escape.group(1) == null
            ? escape.group().translateEscapes()
            : Character.toString(Integer.parseInt(escape.group(1), 16))));
  }

  /** URLEncoder writes a space as +, but in a path that is a plus sign. */
  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  private static String either(String value, String fallback) {
    return value == null || value.isEmpty() ? fallback : value;
  }

  /** Java creates this client on first use. */
  private static final class Shared {
    static final Client CLIENT = new Client();
  }

  /** Takes a number with the arguments of the command line. */
  static String take(String series, String reference, String... more)
      throws IOException, InterruptedException {
    String[] given = Arrays.copyOf(more, 3);
    return Shared.CLIENT.take(series, reference, Map.of("date", either(given[0], ""),
        "highest", either(given[1], ""), "fingerprint", either(given[2], "")));
  }

  public static void main(String[] args) throws IOException, InterruptedException {
    if (args.length < 2) {
      System.err.println("usage: Take SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]");
      System.exit(1);
    }
    System.out.println(take(args[0], args[1], Arrays.copyOfRange(args, 2, args.length)));
  }
}
