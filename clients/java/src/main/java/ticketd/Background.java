package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/** Runs tasks on the library's own threads. The application could fill any pool of the JDK. */
final class Background {
  interface Task {
    void run() throws InterruptedException;
  }

  private static final ExecutorService POOL = Executors.newCachedThreadPool(Background::daemon);
  private static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(1, Background::daemon);

  static {
    TIMER.setRemoveOnCancelPolicy(true);
    TIMER.setKeepAliveTime(60, SECONDS);
    TIMER.allowCoreThreadTimeOut(true);
  }

  private Background() {}

  /** Gives the task a thread at once. */
  static void run(Task task) {
    POOL.execute(() -> {
      try {
        task.run();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  static Future<?> runAfter(long nanos, Task task) {
    return TIMER.schedule(() -> run(task), nanos, NANOSECONDS);
  }

  static void warn(String message) {
    System.getLogger("ticketd").log(System.Logger.Level.WARNING, message);
  }

  private static Thread daemon(Runnable task) {
    var thread = new Thread(task, "ticketd");
    thread.setDaemon(true);
    return thread;
  }
}
