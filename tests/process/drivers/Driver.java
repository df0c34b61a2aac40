// Calls the Java library. support/drivers.py describes the input and the output.
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import ticketd.Cluster;
import ticketd.Lock;
import ticketd.Sequence;
import ticketd.Series;
import ticketd.TicketdException;
import ticketd.Timestamps;

public class Driver {
  static final Map<String, Object> objects = new ConcurrentHashMap<>();
  static final Map<String, Thread> calls = new ConcurrentHashMap<>();

  static Map<String, String> parse(String form) {
    var given = new HashMap<String, String>();
    for (String pair : form.split("&")) {
      String[] parts = pair.split("=", 2);
      if (parts.length == 2) given.put(parts[0], URLDecoder.decode(parts[1], UTF_8));
    }
    return given;
  }

  static String encode(Map<String, Object> fields) {
    var form = new StringJoiner("&");
    fields.forEach((name, value) -> form.add(name + "=" + URLEncoder.encode("" + value, UTF_8)));
    return form.toString();
  }

  static Duration duration(String seconds) {
    return Duration.ofMillis(Math.round(1000 * Double.parseDouble(seconds)));
  }

  static Series.Document document(Map<String, String> given) {
    LocalDate date = given.containsKey("date") ? LocalDate.parse(given.get("date")) : null;
    return new Series.Document(
        given.get("reference"), date, given.get("fingerprint"), given.get("period"));
  }

  static Cluster cluster(Map<String, String> given) throws Exception {
    var builder = Cluster.builder();
    if (given.containsKey("nodes")) builder.nodes(List.of(given.get("nodes").split(",", -1)));
    if (given.containsKey("token")) builder.token(given.get("token"));
    if (given.containsKey("ca")) builder.caFile(Path.of(given.get("ca")));
    if (given.containsKey("retry")) builder.retryFor(duration(given.get("retry")));
    if (given.containsKey("timeout")) builder.timeout(duration(given.get("timeout")));
    return builder.build();
  }

  static Sequence sequence(Cluster cluster, Map<String, String> given) {
    var builder = Sequence.builder(
        cluster, given.get("name"), Long.parseLong(given.getOrDefault("highest", "0")));
    if (given.containsKey("cache")) builder.cache(Integer.parseInt(given.get("cache")));
    if (given.containsKey("max")) builder.max(Long.parseLong(given.get("max")));
    return builder.build();
  }

  static Lock lock(Cluster cluster, Map<String, String> given) throws Exception {
    String name = given.get("name");
    String wait = given.get("wait");
    Duration ttl = duration(given.get("ttl"));
    if (given.containsKey("text") || given.containsKey("hold")) {
      var builder = Lock.builder(cluster, name, ttl).text(given.getOrDefault("text", ""))
          .hold(duration(given.getOrDefault("hold", "0")));
      return wait == null ? builder.acquire() : builder.tryAcquire(duration(wait)).orElseThrow();
    }
    if (wait == null) return Lock.acquire(cluster, name, ttl);
    if (wait.equals("0")) return Lock.tryAcquire(cluster, name, ttl).orElseThrow();
    return Lock.tryAcquire(cluster, name, ttl, duration(wait)).orElseThrow();
  }

  static Object call(String tag, Object target, String command, Map<String, String> given)
      throws Exception {
    switch (command) {
      case "ping" -> {
        return "";
      }
      case "client" -> objects.put(tag, cluster(given));
      case "cancel" -> calls.get(given.get("call")).interrupt();
      case "fill" -> {
        for (int task = 0; task < 100; task++) {
          ForkJoinPool.commonPool().submit(() -> new FileInputStream(given.get("fifo")));
        }
      }
      case "threads" -> {
        return Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().equals("ticketd")).count();
      }
      case "collect" -> {
        objects.remove(given.get("client"));
        System.gc();
      }
      case "close" -> ((Cluster) target).close();
      case "holder" -> {
        return Lock.holder((Cluster) target, given.get("name")).map(it -> it.number() + "\n"
            + it.owner() + "\n" + it.text() + "\n" + it.since().getEpochSecond()).orElse("");
      }
      case "watch" -> {
        for (var watch = Lock.watch((Cluster) target, given.get("name")); ; ) {
          System.err.println(
              watch.next().map(it -> "holder " + it.number() + " " + it.text()).orElse("free"));
        }
      }
      case "sequence" -> objects.put(tag, sequence((Cluster) target, given));
      case "timestamps" -> objects.put(tag,
          new Timestamps((Cluster) target, Long.parseLong(given.getOrDefault("highest", "0"))));
      case "series" -> objects.put(
          tag, new Series((Cluster) target, given.remove("name"), given.remove("highest"), given));
      case "lock" -> {
        Lock lock = lock((Cluster) target, given);
        objects.put(tag, lock);
        return lock.number();
      }
      case "next" -> {
        var ids = new StringJoiner(" ");
        for (int left = Integer.parseInt(given.getOrDefault("times", "1")); left > 0; left--) {
          long id = target instanceof Timestamps it ? it.next() : ((Sequence) target).next();
          ids.add(Long.toString(id));
        }
        return ids;
      }
      case "range" -> {
        int count = Integer.parseInt(given.get("count"));
        Sequence.Range ids =
            target instanceof Timestamps it ? it.take(count) : ((Sequence) target).take(count);
        return ids.first() + " " + ids.last();
      }
      case "create" -> ((Series) target).create();
      case "take" -> {
        return ((Series) target).take(document(given), given.get("highest"));
      }
      case "batch" -> {
        var documents = given.get("documents").lines().map(it -> document(parse(it))).toList();
        return String.join("\n", ((Series) target).takeMany(documents, given.get("highest")));
      }
      case "void" -> {
        return ((Series) target)
            .voidDocument(document(given), given.get("reason"), given.get("highest"));
      }
      case "held" -> {
        return ((Lock) target).isHeld();
      }
      case "lost" -> {
        var signal = new CountDownLatch(1);
        ((Lock) target).lost().thenRun(signal::countDown);
        signal.await();
      }
      case "spin" -> {
        System.err.println("spinning");
        long last = 0;
        for (long now = 0; ((Lock) target).isHeld(); now = System.currentTimeMillis()) last = now;
        return last / 1000.0;
      }
      case "release" -> ((Lock) target).close();
      default -> throw new UnsupportedOperationException(command);
    }
    return "";
  }

  static Map<String, Object> describe(Exception error) {
    var trace = new StringWriter();
    error.printStackTrace(new PrintWriter(trace));
    var fields = new HashMap<String, Object>(
        Map.of("error", error, "message", "" + error.getMessage(), "trace", trace));
    if (error instanceof IllegalArgumentException) fields.put("error", "invalid");
    if (error instanceof InterruptedException) fields.put("error", "canceled");
    if (error instanceof NoSuchElementException) fields.put("error", "lock-held");
    if (error instanceof TicketdException ours) {
      boolean hasNoReason = ours instanceof Cluster.Unavailable && ours.name().isEmpty();
      fields.putAll(Map.of("error", hasNoReason ? "unavailable" : ours.name(),
          "status", ours.status, "retry", ours.canRetry(), "details", encode(ours.details())));
    }
    if (error instanceof Cluster.Closed) fields.put("error", "closed");
    return fields;
  }

  static void answer(String[] words) {
    Map<String, Object> fields;
    try {
      fields = Map.of("value", call(words[0], objects.get(words[1]), words[2], parse(words[3])));
    } catch (Exception error) {
      fields = describe(error);
    }
    System.out.println(words[0] + " " + encode(fields));
  }

  /** Gives each call a thread, which a later call can interrupt. */
  public static void main(String[] arguments) {
    java.security.Security.setProperty("networkaddress.cache.ttl", "0");
    new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().forEach(line -> {
      String[] words = line.split(" ", -1);
      calls.computeIfAbsent(words[0], tag -> new Thread(() -> answer(words))).start();
    });
    System.exit(0);
  }
}
