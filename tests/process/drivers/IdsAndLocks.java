// Calls a copy of examples/java. support/copied_code.py describes the input and the output.

import static java.lang.System.nanoTime;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import ticketd.Cluster;
import ticketd.Lock;
import ticketd.Sequence;

public class IdsAndLocks {
  interface Step {
    void run(long began) throws Exception;
  }

  static Cluster cluster;
  static Sequence sequence;
  static Lock lock;
  static Random random;
  static volatile boolean keeps;

  static void record(String kind, long began, long ended, long number) {
    long pid = ProcessHandle.current().pid();
    // One write, so that a kill leaves no partial line.
    System.out.print("%s %d %d %d %d %d\n".formatted(kind, pid, began, ended, number, number));
  }

  static void repeat(Step step) {
    while (true) {
      long began = nanoTime();
      try {
        step.run(began);
      } catch (Exception e) {
        e.printStackTrace();
        if (e.getClass() != IOException.class) System.exit(1);
        record("failed", began, nanoTime(), 0);
      }
    }
  }

  static void take(long began) throws Exception {
    long id = sequence.next();
    record("ordered", began, nanoTime(), id);
    Thread.sleep(random.nextInt(400));
  }

  static void contend(long began) throws Exception {
    try (var turn = Lock.acquire(cluster, "leader", Duration.ofSeconds(2))) {
      for (long asked = nanoTime(); turn.isHeld(); asked = nanoTime()) {
        record("holds", began, asked, turn.number());
        if (!keeps && random.nextDouble() > 0.6) return;
        Thread.sleep(30);
      }
      record("lost", began, nanoTime(), turn.number());
    }
  }

  static Object run(String[] words) throws Exception {
    switch (words[0]) {
      case "sequence" -> sequence = new Sequence(cluster, words[1], Long.parseLong(words[2]));
      case "next" -> { return sequence.next(); }
      case "lock" -> {
        var limit = new CompletableFuture<Void>();
        limit.completeOnTimeout(null, Long.parseLong(words[3]), TimeUnit.SECONDS)
            .thenRun(Thread.currentThread()::interrupt);
        try {
          lock = Lock.acquire(cluster, words[1], Duration.ofSeconds(Long.parseLong(words[2])));
          return lock.number();
        } finally {
          limit.cancel(false);
        }
      }
      case "held" -> { return lock.isHeld(); }
      case "spin" -> {
        System.out.println("spinning");
        long last = 0;
        for (long asked = nanoTime(); lock.isHeld(); asked = nanoTime()) last = asked;
        return last;
      }
      case "lost" -> lock.lost().join();
      case "release" -> {
        Thread.currentThread().interrupt();
        lock.close();
        if (!Thread.interrupted()) return "the interrupt was swallowed";
      }
    }
    return "ok";
  }

  public static void main(String[] arguments) throws Exception {
    var nodes = List.of(System.getenv("TICKETD_NODES").split(","));
    cluster = new Cluster(nodes, System.getenv("TOKEN"), SSLContext.getDefault());
    sequence = new Sequence(cluster, "ids", 0);
    boolean inTrial = arguments.length > 0;
    if (inTrial) {
      random = new Random(Long.parseLong(arguments[0]));
      for (int i = 0; i < 3; i++) new Thread(() -> repeat(IdsAndLocks::take)).start();
      new Thread(() -> repeat(IdsAndLocks::contend)).start();
    }
    for (var lines = new Scanner(System.in, "UTF-8"); lines.hasNextLine(); ) {
      if (inTrial) {
        keeps = lines.nextLine().equals("keep");
        record("done", nanoTime(), nanoTime(), 0);
        continue;
      }
      try {
        System.out.println(run(lines.nextLine().split("\t")));
      } catch (Exception e) {
        System.out.println((e instanceof Cluster.Refusal ? "refused " : "failed ") + e.getMessage());
      }
    }
  }
}
