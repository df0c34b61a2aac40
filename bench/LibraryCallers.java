import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import ticketd.Cluster;
import ticketd.Lock;
import ticketd.Sequence;
import ticketd.Timestamps;

/** The callers of bench/libraries in Java. library_programs.py describes input and output. */
final class LibraryCallers {
  private static final int CACHE_SIZE = 10_000;
  private static final int CALLS_BEFORE_KILL = 50;
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration LOCK_TTL = Duration.ofSeconds(30);
  private static final ExecutorService THREADS = Executors.newFixedThreadPool(64);

  private interface Call {
    long next() throws IOException, InterruptedException;
  }

  /** Takes ids with java.net.http, which keeps its connections. */
  private static final class Raw {
    private final HttpClient client =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<HttpRequest> requests = new ArrayList<>();
    private int node;
    private volatile boolean hasMoved;

    Raw(List<String> nodes) {
      for (String url : nodes) {
        requests.add(
            HttpRequest.newBuilder(URI.create(url + "/seq/ordered"))
                .timeout(TIMEOUT)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build());
      }
    }

    long next() throws IOException, InterruptedException {
      var response = client.send(requests.get(node), HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException(response.body());
      }
      return Long.parseLong(response.body());
    }

    long nextOfAnyNode() throws InterruptedException {
      while (true) {
        try {
          long number = next();
          hasMoved = node != 0;
          return number;
        } catch (IOException e) {
          node = (node + 1) % requests.size();
        }
      }
    }
  }

  /** Remembers the duration of the longest call. */
  private static final class Timed implements Call {
    private final Call call;
    private double longestSeconds;

    Timed(Call call) {
      this.call = call;
    }

    @Override
    public long next() throws IOException, InterruptedException {
      long began = System.nanoTime();
      long number = call.next();
      longestSeconds = Math.max(longestSeconds, secondsSince(began));
      return number;
    }
  }

  private LibraryCallers() {}

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  private static long lastOf(Call call, int repeats) throws IOException, InterruptedException {
    long last = 0;
    for (int count = 0; count < repeats; count++) {
      long number = call.next();
      if (number < last) {
        throw new IllegalStateException(number + " came after " + last);
      }
      last = number;
    }
    return last;
  }

  /** Returns the numbers of the calls. The last call begins after {@code isOver} is true. */
  private static List<Long> repeat(Call call, BooleanSupplier isOver) {
    List<Long> numbers = new ArrayList<>();
    try {
      for (boolean isLast = false; !isLast; ) {
        isLast = isOver.getAsBoolean();
        numbers.add(call.next());
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      fail(e);
    }
    return numbers;
  }

  /** Exits at once, because other threads may wait for the one that has failed. */
  private static void fail(Throwable failure) {
    failure.printStackTrace();
    System.exit(1);
  }

  private static List<List<Long>> together(List<? extends Call> calls, BooleanSupplier isOver)
      throws InterruptedException, ExecutionException {
    List<Callable<List<Long>>> callers = new ArrayList<>();
    for (Call call : calls) {
      callers.add(() -> repeat(call, isOver));
    }
    List<List<Long>> numbers = new ArrayList<>();
    for (Future<List<Long>> caller : THREADS.invokeAll(callers)) {
      numbers.add(caller.get());
    }
    return numbers;
  }

  private static List<?> measure(Call call, int callers, int repeats, double seconds)
      throws InterruptedException, ExecutionException {
    long began = System.nanoTime();
    Call repeated = () -> lastOf(call, repeats);
    var numbers =
        together(Collections.nCopies(callers, repeated), () -> secondsSince(began) >= seconds);
    return List.of(secondsSince(began), numbers);
  }

  private static List<?> failover(List<String> nodes)
      throws IOException, InterruptedException, ExecutionException {
    Sequence ids = new Sequence(Cluster.builder().nodes(nodes).build(), "ordered", 0);
    Raw raw = new Raw(nodes);
    lastOf(ids::next, CALLS_BEFORE_KILL);
    lastOf(raw::nextOfAnyNode, CALLS_BEFORE_KILL);
    List<Timed> both = List.of(new Timed(ids::next), new Timed(raw::nextOfAnyNode));
    System.out.println("\"ready\"");
    var numbers = together(both, () -> raw.hasMoved);
    return List.of(both.stream().map(timed -> timed.longestSeconds).toList(), numbers);
  }

  private static long turn(Cluster cluster) throws IOException, InterruptedException {
    try (Lock lock = Lock.acquire(cluster, "contended", LOCK_TTL)) {
      return lock.number();
    }
  }

  private static long randomUuid() {
    UUID.randomUUID();
    return 0;
  }

  public static void main(String[] arguments)
      throws IOException, InterruptedException, ExecutionException {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> fail(failure));
    Cluster cluster = new Cluster();
    Cluster follower = Cluster.builder().nodes(List.of(System.getenv("FOLLOWER"))).build();
    Map<String, Call> calls =
        Map.of(
            "ordered", new Sequence(cluster, "ordered", 0)::next,
            "raw", new Raw(List.of(System.getenv("TICKETD_NODES")))::next,
            "timestamp", new Timestamps(cluster, 0)::next,
            "follower_timestamp", new Timestamps(follower, 0)::next,
            "cached", Sequence.builder(cluster, "cached", 0).cache(CACHE_SIZE).build()::next,
            "uuid", LibraryCallers::randomUuid,
            "lock", () -> turn(cluster));
    System.out.printf(
        "[\"Java %d\", [\"%s\"]]%n",
        Runtime.version().feature(), String.join("\", \"", calls.keySet()));
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    // A list of numbers prints as JSON.
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ");
      if ("failover".equals(words[0])) {
        System.out.println(failover(List.of(words[1].split(","))));
      } else {
        int callers = Integer.parseInt(words[1]);
        int repeats = Integer.parseInt(words[2]);
        System.out.println(
            measure(calls.get(words[0]), callers, repeats, Double.parseDouble(words[3])));
      }
    }
    THREADS.shutdown();
  }
}
