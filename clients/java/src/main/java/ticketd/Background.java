package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.locks.LockSupport;

/**
 * The threads of one cluster, which do all of its network work. The application could fill any pool
 * of the JDK.
 *
 * <p>Callers must never wait for a CompletableFuture. In a ForkJoinPool, that runs other tasks on
 * the waiting thread, and one of those may wait for its caller.
 */
final class Background {
  /** Must be safe to repeat: it starts again if the application has filled the heap. */
  interface Task {
    void run() throws InterruptedException;
  }

  private static final class Worker extends Thread {
    Worker(Runnable work) {
      super(work, "ticketd");
      setDaemon(true);
    }
  }

  private final ThreadPoolExecutor pool = new ThreadPoolExecutor(
      0, Integer.MAX_VALUE, 60, SECONDS, new SynchronousQueue<>(), Worker::new);

  /** Gives the task a thread immediately. */
  void run(Task task) {
    pool.execute(() -> runToEnd(task));
  }

  /** Waits while one of our threads does the work. An interrupt is passed on to that thread. */
  <T> T call(Callable<T> work) throws IOException, InterruptedException {
    var result = new FutureTask<>(work);
    if (Thread.currentThread() instanceof Worker) {
      result.run();
    } else {
      run(result::run);
    }
    try {
      return result.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) throw failure;
      if (e.getCause() instanceof InterruptedException interrupt) throw interrupt;
      if (e.getCause() instanceof Error error) throw error;
      throw new IllegalStateException(e.getCause());
    } finally {
      result.cancel(true);
    }
  }

  /** Lets each thread end with its task. The pool stays open, because a release may follow. */
  void endIdleThreads() {
    pool.setKeepAliveTime(0, NANOSECONDS);
  }

  static void warn(String message) {
    System.getLogger("ticketd").log(System.Logger.Level.WARNING, message);
  }

  /** Even the pause may need memory, because its first call loads a class. */
  private static void runToEnd(Task task) {
    for (boolean hasFailed = false; ; ) {
      try {
        if (hasFailed) LockSupport.parkNanos(Cluster.MAX_PAUSE);
        task.run();
        return;
      } catch (InterruptedException e) {
        return; // Nobody wants the result, and the pool clears the interrupt anyway.
      } catch (OutOfMemoryError e) {
        hasFailed = true;
      }
    }
  }
}
