package ticketd;

import static ticketd.Request.require;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/** Says how to reach a cluster. A setting that is missing or null comes from its variable. */
public final class Settings {
  private static final String LOCAL = "localhost|127(\\.\\d+){3}|\\[::1]";

  private List<String> nodes;
  private String token;
  private Path caFile;
  private SSLContext trust;
  private Duration retryFor;
  private Duration timeout;

  Settings() {}

  /** Sets the URLs of all nodes, the nearest first. Variable: TICKETD_NODES, with commas. */
  public Settings nodes(List<String> urls) {
    nodes = urls;
    return this;
  }

  /** Sets the user's token. Variable: TICKETD_TOKEN. */
  public Settings token(String secret) {
    token = secret;
    return this;
  }

  /** Sets a PEM file with the authorities of the nodes' certificates. Variable: TICKETD_TLS_CA. */
  public Settings caFile(Path file) {
    caFile = file;
    return this;
  }

  /** Sets the context for https, instead of {@link #caFile}. */
  public Settings trust(SSLContext context) {
    trust = context;
    return this;
  }

  /** Sets how long a request is repeated. Variable: TICKETD_RETRY_SECONDS. Default: 15 s. */
  public Settings retryFor(Duration time) {
    retryFor = time;
    return this;
  }

  /** Sets how long one node may take to answer. Default: 3 s. */
  public Settings timeout(Duration time) {
    timeout = time;
    return this;
  }

  /** Returns the cluster, or throws an IllegalArgumentException that names a wrong setting. */
  public Cluster build() {
    return new Cluster(this);
  }

  /** Returns the URL of the throwaway node of this process or of its parent, or null. */
  static String throwawayUrl() {
    ThrowawayNode node = ThrowawayNode.newest();
    return node != null ? node.url() : variable("TICKETD_THROWAWAY", null);
  }

  /** Returns settings for this one node, without a token, but with the same limits. */
  Settings withOnly(String url) {
    return new Settings().nodes(List.of(url)).token("").retryFor(retryFor).timeout(timeout);
  }

  /** Names the variable that has the nodes, for messages. */
  String source() {
    return nodes != null ? "" : variable("TICKETD_NODES", null) != null
        ? " (the nodes come from TICKETD_NODES)" : " (TICKETD_NODES is not set)";
  }

  long timeoutNanos() {
    require(timeout == null || nanosOf(timeout) > 0, "the timeout must be positive");
    return nanosOf(timeout == null ? Duration.ofSeconds(3) : timeout);
  }

  long retryNanos() {
    if (retryFor != null) return nanosOf(retryFor);
    String text = variable("TICKETD_RETRY_SECONDS", "15").strip();
    require(text.matches("\\d*\\.?\\d+"),
        "TICKETD_RETRY_SECONDS must be a number of seconds, but is '" + text + "'");
    return nanosOf(Duration.ofMillis((long) (1000 * Double.parseDouble(text))));
  }

  /** Returns at most 100 years, so that sums do not overflow. */
  static long nanosOf(Duration time) {
    require(!time.isNegative(), "a duration cannot be negative, but is " + time);
    return time.toDays() < 36_500 ? time.toNanos() : Duration.ofDays(36_500).toNanos();
  }

  List<Node> newNodes(Background background, Alarms alarms) {
    List<URI> urls = addresses().stream().map(this::parse).toList();
    String secret = (token == null ? variable("TICKETD_TOKEN", "") : token).strip();
    require(secret.matches("[ -~]*"), "the token must be one line of ASCII");
    String file = caFile != null ? caFile.toString() : variable("TICKETD_TLS_CA", null);
    if (trust == null && file != null) {
      for (URI url : urls) {
        require(secret.isEmpty() || isSecure(url) || url.getHost().matches(LOCAL), url + " would"
            + " get the token in plain text, although TICKETD_TLS_CA or caFile is set: write https"
            + source());
      }
    }
    var options = new Connection.Options(
        urls.stream().anyMatch(Settings::isSecure) ? tlsSockets(file) : null, timeoutNanos(),
        alarms);
    return IntStream.range(0, urls.size())
        .mapToObj(index -> new Node(urls.get(index), index, options, secret, background)).toList();
  }

  private SSLSocketFactory tlsSockets(String file) {
    if (trust != null) return trust.getSocketFactory();
    if (file != null) return trusting(Path.of(file)).getSocketFactory();
    return (SSLSocketFactory) SSLSocketFactory.getDefault();
  }

  private List<String> addresses() {
    if (nodes != null) {
      require(!nodes.isEmpty(), "the list of nodes is empty");
      return nodes;
    }
    return List.of(variable("TICKETD_NODES", Node.DEFAULT_URL).split(",", -1));
  }

  /** The message omits the value, which may contain a password. */
  private URI parse(String address) {
    String advice = "the URL of a node must look like " + Node.DEFAULT_URL + source();
    require(address != null && address.strip().matches("https?://[^@?#,]+"), advice);
    try {
      var url = new URI(address.strip().replaceAll("/+$", ""));
      require(url.getHost() != null || !address.contains("_"),
          advice + ", and Java allows no underscore in its host");
      require(url.getHost() != null && url.getPort() != 0 && url.getPort() <= 65535, advice);
      return url;
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(advice);
    }
  }

  static boolean isSecure(URI url) {
    return url.getScheme().equals("https");
  }

  private static SSLContext trusting(Path file) {
    try (var input = Files.newInputStream(file)) {
      var authorities = KeyStore.getInstance(KeyStore.getDefaultType());
      authorities.load(null, null);
      for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(input)) {
        authorities.setCertificateEntry("authority-" + authorities.size(), certificate);
      }
      require(authorities.size() > 0, file + " has no certificate in PEM format");
      var managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      managers.init(authorities);
      var context = SSLContext.getInstance("TLS");
      context.init(null, managers.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot read authorities from " + file + ": " + e, e);
    }
  }

  static String variable(String name, String fallback) {
    String value = System.getenv(name);
    return value == null || value.isEmpty() ? fallback : value;
  }
}
