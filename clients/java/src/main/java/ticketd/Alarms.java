package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.Comparator;
import java.util.TreeSet;

/**
 * Starts tasks at their time, such as deadlines and renewals. The JDK's scheduler does not fit: a
 * full heap can end its thread or drop a task, and it wakes that thread for each request.
 */
final class Alarms {
  final class Alarm {
    private final long due;
    private final long serial = ++count;
    private final Background.Task task;

    private Alarm(long due, Background.Task task) {
      this.due = due;
      this.task = task;
    }

    void cancel() {
      synchronized (Alarms.this) {
        if (pending.remove(this) && pending.isEmpty()) Alarms.this.notify();
      }
    }
  }

  private final Background background;
  private final long origin = System.nanoTime();
  private final TreeSet<Alarm> pending = new TreeSet<>(
      Comparator.<Alarm>comparingLong(alarm -> alarm.due).thenComparingLong(alarm -> alarm.serial));
  private long count;
  /** A thread waits for the alarms, but only while there are any. */
  private boolean hasThread;
  private long wakesAt;

  Alarms(Background background) {
    this.background = background;
  }

  synchronized Alarm after(long nanos, Background.Task task) {
    if (!hasThread) background.run(this::ring);
    hasThread = true;
    var alarm = new Alarm(now() + nanos, task);
    pending.add(alarm);
    if (alarm.due < wakesAt) notify();
    return alarm;
  }

  /** Starting a thread can take long, and each request needs the monitor, so this is outside it. */
  private void ring() throws InterruptedException {
    for (Alarm alarm = awaitDue(); alarm != null; alarm = awaitDue()) {
      background.run(alarm.task);
      alarm.cancel();
    }
  }

  /** Returns null if no alarm is left. The thread must end then. */
  private synchronized Alarm awaitDue() throws InterruptedException {
    while (!pending.isEmpty()) {
      wakesAt = pending.first().due;
      if (now() >= wakesAt) return pending.first();
      NANOSECONDS.timedWait(this, wakesAt - now());
    }
    hasThread = false;
    return null;
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
