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
  private static final String DEFAULT_URL = "http://127.0.0.1:8000";
  private static final String NOT_TICKETD = " (port 8000 does not answer like ticketd: give ticketd"
      + " another --http-port, and set TICKETD_NODES)";
  /** How programs print a value that was never set, including the nil UUID. */
  private static final Pattern UNSET =
      Pattern.compile("[0-]{24,}|None|null|NULL|undefined|<nil>|\\[object \\w+]");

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
      if (getCause() != null) return true;
      if (name().isEmpty()) return List.of(0, 408, 429, 507).contains(status);
      return Pattern.compile("\"retry\":\\s*true").matcher(body).find();
    }

    /** Returns a value of the refusal, such as "earliest_date", or "". */
    public String detail(String name) {
      return getCause() != null && name.equals("done") ? "unknown" : field(body, name);
    }

    /** Other refusals may come from one node's access file, disk, version or proxy. */
    private boolean isFromCluster() {
      return List.of(409, 410, 422).contains(status)
          || List.of(400, 404, 413).contains(status) && !List.of("", "no-route").contains(name());
    }

    /** Adds to a refusal that another attempt, if there is one, may have taken effect. */
    private Failure after(Failure doubt) {
      if (doubt == null) return this;
      String note = "; another attempt may have taken effect: " + doubt.getMessage();
      return (Failure) new Failure(getMessage() + note, status, body).initCause(doubt);
    }
  }

  /** Talks to one cluster. Create it once: threads can share it. */
  public static final class Client {
    private final List<String> nodes;
    private final String token;
    private final Duration retryFor;
    private final HttpClient http;
    private String source = ""; // names the variable that has the nodes, for messages
    private volatile int preferred; // the index of the node to ask first

    /** Reads its settings from the environment. */
    public Client() {
      this(List.of(defaultNodes().split(",")),
          System.getenv("TICKETD_TOKEN"), System.getenv("TICKETD_TLS_CA"), retryTime());
      source = isSet("TICKETD_NODES") ? " (the nodes come from TICKETD_NODES)"
          : " (TICKETD_NODES is not set)";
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
      refuseUnset(reference, options.get("period"));
      String document = put(target(options, series, "refs", reference),
          reply -> isDocument(reply, reference, "issued") && !field(reply, "text").isEmpty());
      return field(document, "text");
    }

    /** Voids the reference and its number. Pass the fingerprint of its take, or null. */
    public void voidReference(String series, String reference, String reason, String fingerprint)
        throws Failure, InterruptedException {
      refuseUnset(reference);
      var parameters = Map.of("reason", reason, "fingerprint", either(fingerprint, ""));
      put(target(parameters, series, "refs", reference, "void"),
          reply -> isDocument(reply, reference, "void"));
    }

    /**
     * Asks one node after the other until one decides. After a refusal, another round needs a node
     * that has asked for patience, so that a dead one does not delay the news of a wrong token.
     */
    private String put(String target, Predicate<String> isExpected)
        throws Failure, InterruptedException {
      long deadline = System.nanoTime() + retryFor.toNanos();
      Failure refused = null, temporary = null, doubt = null;
      for (int index = preferred, count = 1, temporaryAt = 0; ; count++) {
        Failure failure;
        try {
          return send(nodes.get(index), target, isExpected);
        } catch (Failure error) {
          if (error.isFromCluster()) throw error;
          failure = error;
        }
        boolean isUnavailable = failure.status == 0 || isRetried(failure.status);
        if (isUnavailable) {
          doubt = new Failure(nodes.get(index) + ": " + failure.getMessage() + source, 0, "");
          if (!failure.name().isEmpty()) {
            temporary = failure;
            temporaryAt = count;
          }
        } else if (refused == null) {
          refused = failure;
        } else if (failure.status >= 500 && failure.status != refused.status) {
          doubt = failure;
        }
        preferred = index = (index + 1) % nodes.size();
        boolean endsRound = count % nodes.size() == 0;
        if (refused != null && endsRound && count - temporaryAt >= nodes.size()) {
          throw refused.after(doubt);
        }
        if (System.nanoTime() - deadline > 0 && (isUnavailable || endsRound)) {
          if (temporary != null) throw temporary; // says more than the silence of another node
          throw refused != null ? refused.after(doubt) : doubt;
        }
        if (isUnavailable) Thread.sleep(100);
      }
    }

    private String send(String node, String target, Predicate<String> isExpected)
        throws Failure, InterruptedException {
      if (!node.matches("(?i)https?://\\S+")) {
        throw new IllegalArgumentException("a node's URL must look like " + DEFAULT_URL + source);
      }
      var request = HttpRequest.newBuilder(URI.create(node + target));
      request.PUT(BodyPublishers.noBody());
      request.header("Accept", "application/json, application/problem+json");
      if (!token.isEmpty()) request.header("Authorization", "Bearer " + token);
      var pending = http.sendAsync(request.build(), BodyHandlers.ofString());
      try {
        var response = pending.get(3, SECONDS); // a request's own timeout does not cover the body
        int status = response.statusCode();
        String body = response.body();
        if (status == 200 && isExpected.test(body)) return body;
        String cause = status + " " + either(field(body, "detail"), body);
        boolean isDefault = node.replace("localhost", "127.0.0.1").equals(DEFAULT_URL);
        if (isDefault && field(body, "name").isEmpty() && !isRetried(status)) cause += NOT_TICKETD;
        throw status == 200 ? new Failure(cause, 0, "") : new Failure(cause, status, body);
      } catch (ExecutionException | TimeoutException error) {
        pending.cancel(true);
        throw new Failure(error.toString(), 0, "");
      }
    }
  }

  private static boolean isRetried(int status) {
    return 502 <= status && status <= 504;
  }

  private static String defaultNodes() {
    if (isSet("NODES") && !isSet("TICKETD_NODES")) {
      throw new IllegalArgumentException(
          "NODES is ignored: set TICKETD_NODES to the URLs of ticketd's nodes");
    }
    return either(System.getenv("TICKETD_NODES"), DEFAULT_URL);
  }

  private static Duration retryTime() {
    String name = "TICKETD_RETRY_SECONDS";
    try {
      return Duration.ofSeconds(Long.parseLong(either(System.getenv(name), "15")));
    } catch (NumberFormatException error) {
      throw new NumberFormatException(name + " must be a number of seconds, such as 15");
    }
  }

  private static boolean isSet(String variable) {
    return !either(System.getenv(variable), "").isEmpty();
  }

  private static void refuseUnset(String... values) {
    for (String value : values) {
      if (value != null && UNSET.matcher(value).matches()) {
        throw new IllegalArgumentException(value + " comes from a variable that was never set");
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
