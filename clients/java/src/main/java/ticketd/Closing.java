package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** Tells the parts of a cluster that it was closed. */
final class Closing {
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();

  void close() {
    closed.countDown();
    listeners.forEach(Runnable::run);
  }

  boolean isClosed() {
    return closed.getCount() == 0;
  }

  /** Returns true if the cluster is closed before the time is over. */
  boolean await(long nanos) throws InterruptedException {
    return closed.await(nanos, NANOSECONDS);
  }

  /** Runs the listener at least once if the cluster is closed, now or later. */
  void add(Runnable listener) {
    listeners.add(listener);
    if (isClosed()) listener.run();
  }

  void remove(Runnable listener) {
    listeners.remove(listener);
  }
}
