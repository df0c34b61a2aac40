package ticketd;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;

/**
 * Chooses the node with which a request begins: the one that has answered last, until a node
 * earlier in the list is ready again. Requests trigger the search, so an idle client sends nothing.
 */
final class Preference {
  private static final long MIN_INTERVAL = SECONDS.toNanos(10);
  private static final long MAX_INTERVAL = SECONDS.toNanos(600);

  private final List<Node> nodes;
  private int index;
  /** Doubles with each return, until one lasts. A ready node may still refuse our requests. */
  private long interval = MIN_INTERVAL;
  private long searchAt = System.nanoTime();
  private int returnedTo;
  private long returnedAt = searchAt;

  Preference(List<Node> nodes) {
    this.nodes = nodes;
  }

  synchronized int first() {
    return index;
  }

  synchronized void moveTo(int node) {
    index = node;
    searchAt = System.nanoTime() + interval;
  }

  synchronized void noteAnswer(int node, long sent) {
    if (sent - returnedAt < 0) { // A late reply must not undo the return.
      return;
    }
    index = node;
    if (sent - searchAt >= 0) {
      interval = node == returnedTo ? MIN_INTERVAL : interval;
      moveTo(node);
      Background.run(() -> search(node));
    }
  }

  private void search(int end) throws InterruptedException {
    for (int node = 0; node < end; node++) {
      if (nodes.get(node).isReady()) {
        returnTo(node);
        return;
      }
    }
  }

  private synchronized void returnTo(int node) {
    interval = Math.min(2 * interval, MAX_INTERVAL);
    returnedTo = node;
    returnedAt = System.nanoTime();
    moveTo(node);
  }
}
