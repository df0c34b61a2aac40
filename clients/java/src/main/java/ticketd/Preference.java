package ticketd;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;

/**
 * Chooses the node with which a request begins. It moves on when that node fails, and returns once
 * an earlier node is ready. Requests trigger the search, so an idle client sends nothing.
 */
final class Preference {
  private static final long MIN_INTERVAL = SECONDS.toNanos(10);
  private static final long MAX_INTERVAL = SECONDS.toNanos(600);

  private final List<Node> nodes;
  private final Background background;
  private int index;
  private int returnedTo;
  /** Doubles with each return, until one lasts. A ready node may still refuse our requests. */
  private long interval = MIN_INTERVAL;
  private long since = System.nanoTime();

  Preference(List<Node> nodes, Background background) {
    this.nodes = nodes;
    this.background = background;
  }

  synchronized int first() {
    if (System.nanoTime() - since >= interval) {
      since = System.nanoTime();
      if (index == returnedTo) interval = MIN_INTERVAL;
      int current = index;
      background.run(() -> search(current));
    }
    return index;
  }

  /** Does nothing unless {@code from} is the preferred node. */
  synchronized void move(int from, int to) {
    if (index != from || from == to) return;
    index = to;
    since = System.nanoTime();
  }

  private void search(int current) throws InterruptedException {
    for (int node = 0; node < current; node++) {
      if (!nodes.get(node).isReady()) continue;
      synchronized (this) {
        interval = Math.min(2 * interval, MAX_INTERVAL);
        returnedTo = node;
        move(current, node);
      }
      return;
    }
  }
}
