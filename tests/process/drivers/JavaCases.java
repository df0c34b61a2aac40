// The cases of java_library_test.py. Each throws if it fails.
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedList;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import ticketd.Cluster;
import ticketd.Lock;
import ticketd.Sequence;
import ticketd.Series;

public class JavaCases {
  static final Cluster cluster = Cluster.builder().timeout(Duration.ofSeconds(60)).build();
  static final Duration TTL = Duration.ofSeconds(600);
  static Object[] ballast;

  static void check(boolean condition, String claim) {
    if (!condition) throw new AssertionError(claim);
  }

  /** Each task is started by another, so that it is in the queue of a thread that may wait. */
  static void callInTasks(Callable<Object> call) throws Exception {
    Set<Object> results = ConcurrentHashMap.newKeySet();
    var isCalling = ThreadLocal.withInitial(() -> false);
    Runnable task = () -> {
      check(!isCalling.get(), "a waiting thread runs no other task");
      isCalling.set(true);
      try {
        results.add(call.call());
      } catch (Exception e) {
        throw new CompletionException(e);
      }
      isCalling.set(false);
    };
    for (int round = 0; round < 3; round++) {
      CompletableFuture.supplyAsync(() -> 10).thenComposeAsync(count -> CompletableFuture.allOf(
          IntStream.range(0, count).mapToObj(index -> CompletableFuture.runAsync(task))
              .toArray(CompletableFuture<?>[]::new))).get(60, SECONDS);
    }
    check(results.size() == 30, "each task gets a number of its own");
  }

  static void tasks() throws Exception {
    callInTasks(new Sequence(cluster, "tasks", 0)::next);
    callInTasks(Sequence.builder(cluster, "tasks", 0).cache(2).build()::next);
    var series = new Series(cluster, "tasks", null, Map.of("start", "1"));
    var references = new AtomicInteger();
    callInTasks(() -> series.take(
        new Series.Document("r" + references.incrementAndGet(), null, null, null)));
    callInTasks(() -> {
      try (var lock = Lock.acquire(cluster, "tasks", TTL)) {
        return Lock.watch(cluster, "tasks").next().orElseThrow().number() + lock.number();
      }
    });
  }

  static long usedBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  static void watches() throws Exception {
    var signals = new AtomicInteger();
    try (var lock = Lock.acquire(cluster, "watches", TTL)) {
      lock.lost().thenRun(signals::incrementAndGet);
      final long before = usedBytes();
      for (int job = 0; job < 50_000 && !lock.lost().isDone(); job++) {
        lock.lost().thenRun(signals::incrementAndGet).cancel(false);
      }
      check(usedBytes() - before < 500_000, "finished jobs keep no memory");
      lock.lost().cancel(true);
      lock.lost().complete(null);
      lock.lost().completeExceptionally(new Error());
      lock.lost().completeOnTimeout(null, 1, MILLISECONDS).get(60, SECONDS);
      lock.lost().orTimeout(1, MILLISECONDS).exceptionally(timeout -> null).get(60, SECONDS);
      check(lock.isHeld() && signals.get() == 0, "no job can end the lock");
    }
    check(signals.get() == 1, "only the watch that was not canceled gets the signal");
    var closed = new WeakReference<>(Lock.acquire(cluster, "watches", TTL));
    closed.get().close(); // Its renewal has kept it until now.
    for (int pauses = 0; pauses < 300 && usedBytes() > 0 && !closed.refersTo(null); pauses++) {
      Thread.sleep(100);
    }
    check(closed.refersTo(null), "the cluster forgets a closed lock");
  }

  /** An alarm, such as a renewal, gets stuck while it starts its thread. */
  static void slowThreadStart() throws Exception {
    var stuck = new CountDownLatch(1);
    var trap = new InheritableThreadLocal<String>() {
      @Override
      protected String childValue(String value) { // This runs in the thread that starts another.
        boolean isAlarm = Arrays.stream(new Throwable().getStackTrace())
            .anyMatch(frame -> frame.toString().startsWith("ticketd.Alarms.ring("));
        if (isAlarm) stuck.countDown();
        while (isAlarm) LockSupport.park();
        return value;
      }
    };
    trap.set("");
    do { // Each waiter occupies an idle thread of the library, until an alarm needs a new one.
      new Thread(new FutureTask<>(() -> Lock.acquire(cluster, "a", Duration.ofSeconds(6)))).start();
    } while (!stuck.await(100, MILLISECONDS));
    var id = new FutureTask<>(() -> new Sequence(cluster, "a", 0).next());
    new Thread(id).start();
    id.get(60, SECONDS);
    trap.remove(); // Until here, it must not be collected.
  }

  static void fillHeap() {
    for (var rows = new LinkedList<byte[]>(); ; ) rows.add(new byte[100]);
  }

  static void takeForever(Sequence ids, AtomicInteger taken) {
    while (true) {
      try {
        ids.next();
        taken.incrementAndGet();
        Thread.sleep(2);
      } catch (Exception | OutOfMemoryError e) { // A web server would begin its next request.
        continue;
      }
    }
  }

  static void fullHeap() throws Exception {
    var ids = new Sequence(cluster, "heap", 0);
    var counts = IntStream.range(0, 4).mapToObj(thread -> new AtomicInteger()).toList();
    counts.forEach(taken -> new Thread(() -> takeForever(ids, taken)).start());
    // The lock must outlast one filling, which takes many seconds on a busy machine.
    var lock = Lock.acquire(cluster, "heap", Duration.ofSeconds(45));
    long end = System.nanoTime() + SECONDS.toNanos(60);
    while (true) {
      for (AtomicInteger taken : counts) {
        int goal = taken.get() + 50;
        for (int pauses = 0; pauses < 3000 && taken.get() < goal; pauses++) Thread.sleep(20);
        check(taken.get() >= goal, "each thread gets ids again");
      }
      if (System.nanoTime() - end > 0) break;
      try {
        fillHeap();
      } catch (OutOfMemoryError e) {
        check(lock.isHeld(), "renewals go on");
      }
    }
  }

  /** A renewal is due while no thread can allocate, or load a class. */
  static void heapStaysFull() throws Exception {
    final var lock = Lock.acquire(cluster, "heap", Duration.ofSeconds(18));
    final long began = System.nanoTime();
    for (long end = began + SECONDS.toNanos(4); System.nanoTime() - end < 0; ) {
      try {
        while (true) ballast = new Object[] {ballast};
      } catch (OutOfMemoryError e) {
        continue;
      }
    }
    ballast = null;
    NANOSECONDS.sleep(began + SECONDS.toNanos(13) - System.nanoTime());
    check(lock.isHeld(), "renewals go on");
  }

  /** Exits even if threads of the case still run. */
  public static void main(String[] arguments) {
    try {
      JavaCases.class.getDeclaredMethod(arguments[0]).invoke(null);
      System.exit(0);
    } catch (ReflectiveOperationException e) {
      e.printStackTrace();
      System.exit(1);
    }
  }
}
