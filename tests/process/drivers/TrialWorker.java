import static java.lang.System.nanoTime; // the clock of Python's time.monotonic_ns()

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Scanner;
import ticketd.Cluster;
import ticketd.Lock;
import ticketd.Sequence;
import ticketd.TicketdException;

/** Does the same as trial_worker.py, but has no forks. Its arguments are SEED and RESERVE. */
final class TrialWorker {
  private static final Duration TTL = Duration.ofSeconds(2);
  private static final int WORK_MS = 30;
  private static final int MAX_PAUSE_MS = 400;
  private static final List<String> CALLERS =
      List.of("ordered", "ordered", "ordered", "cached", "cached");
  private static final int[] COUNTS = {1, 1, 1, 1, 1, 2, 7, 30};

  private final Cluster cluster =
      Cluster.builder().timeout(Duration.ofSeconds(1)).retryFor(Duration.ofSeconds(2)).build();
  private final Map<String, Sequence> sequences;
  private final Random random;
  private volatile boolean keepsLock;

  private interface Step {
    void run() throws InterruptedException;
  }

  private TrialWorker(long seed, int reserve) {
    var patient = Cluster.builder().retryFor(Duration.ofHours(1)).build();
    random = new Random(seed);
    sequences = Map.of(
        "ordered", new Sequence(cluster, "ids", 0),
        "cached", Sequence.builder(cluster, "ids", 0).cache(20).build(),
        "reserve", Sequence.builder(patient, "ids", 0).cache(reserve).build());
  }

  private static void print(String kind, long began, long ended, long first, long last) {
    long pid = ProcessHandle.current().pid();
    // One write, so that a kill leaves no partial line.
    System.out.print("%s %d %d %d %d %d\n".formatted(kind, pid, began, ended, first, last));
  }

  private static void printFailure(long began, Exception failure) {
    if (failure instanceof TicketdException e && !e.canRetry()) {
      throw new IllegalStateException(e);
    }
    print("failed", began, nanoTime(), 0, 0);
  }

  private static Thread start(Step step) {
    var thread = new Thread(() -> {
      try {
        step.run();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    });
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  private static void repeat(Step step) {
    start(() -> {
      while (true) {
        step.run();
      }
    });
  }

  private void take(String kind, int count) {
    long began = nanoTime();
    try {
      if (count == 1) {
        long id = sequences.get(kind).next();
        print(kind, began, nanoTime(), id, id);
      } else {
        var ids = sequences.get(kind).take(count);
        print(kind, began, nanoTime(), ids.first(), ids.last());
      }
    } catch (TicketdException | InterruptedException e) {
      printFailure(began, e);
    }
  }

  private void pauseAndTake(String kind) throws InterruptedException {
    Thread.sleep(random.nextInt(MAX_PAUSE_MS));
    Thread caller = start(() -> take(kind, COUNTS[random.nextInt(COUNTS.length)]));
    if (random.nextDouble() < 0.1) {
      caller.join(5);
      caller.interrupt();
    }
    caller.join();
  }

  private static boolean stillHolds(Lock lock, long began) {
    long asked = nanoTime(); // before the question, so that a freeze cannot make the record false
    boolean isHeld = lock.isHeld();
    print(isHeld ? "holds" : "lost", began, asked, lock.number(), lock.number());
    return isHeld;
  }

  private void takeTurn() throws InterruptedException {
    long began = nanoTime();
    try (var lock = Lock.acquire(cluster, "leader", TTL)) {
      while (stillHolds(lock, began) && (keepsLock || random.nextDouble() < 0.6)) {
        Thread.sleep(WORK_MS);
      }
    } catch (TicketdException e) {
      printFailure(began, e);
    }
  }

  private void run() {
    repeat(this::takeTurn);
    CALLERS.forEach(kind -> repeat(() -> pauseAndTake(kind)));
    Map<String, Runnable> commands = Map.of(
        "keep", () -> keepsLock = true,
        "share", () -> keepsLock = false,
        "reserve", () -> take("reserve", 1));
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      Runnable command = commands.get(lines.nextLine());
      long began = nanoTime();
      command.run();
      print("done", began, nanoTime(), 0, 0);
    }
  }

  public static void main(String[] args) {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      failure.printStackTrace();
      System.exit(1);
    });
    new TrialWorker(Long.parseLong(args[0]), Integer.parseInt(args[1])).run();
  }
}
