package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;

/**
 * Remembers the addresses of one host, so that requests go on while its name server fails. Lookups
 * run in the background, one at a time, because they have no timeout and ignore interrupts.
 */
final class Resolver {
  /** Most lookups end in the JVM's cache, which decides how often the name server is asked. */
  private static final long REFRESH_INTERVAL = SECONDS.toNanos(1);

  private final String host;
  private final Background background;
  private volatile List<InetAddress> known;
  private volatile InetAddress failed;
  private Future<List<InetAddress>> lookup;
  private long lookupBegan;

  Resolver(String host, Background background) {
    this.host = host;
    this.background = background;
  }

  /** Returns the addresses in the order in which to try them. */
  List<InetAddress> addresses(long timeout) throws IOException, InterruptedException {
    var addresses = new ArrayList<>(lastKnown(timeout));
    Collections.rotate(addresses, -(addresses.indexOf(failed) + 1));
    return addresses;
  }

  /** Lets new connections begin with the next address. */
  void noteFailure(InetAddress address) {
    failed = address;
  }

  /** Waits for a lookup only if none has ever succeeded. */
  private List<InetAddress> lastKnown(long timeout) throws IOException, InterruptedException {
    Future<List<InetAddress>> latest = refresh();
    if (known != null) return known;
    try {
      return latest.get(timeout, NANOSECONDS);
    } catch (TimeoutException e) {
      throw new SocketTimeoutException("the lookup of " + host + " timed out");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof UnknownHostException cause ? cause : new IOException(e);
    }
  }

  /** Starts a lookup if one is due, and returns the latest. */
  private synchronized Future<List<InetAddress>> refresh() {
    long now = System.nanoTime();
    if (lookup == null
        || lookup.isDone() && (known == null || now - lookupBegan >= REFRESH_INTERVAL)) {
      var next = new FutureTask<>(() -> known = List.of(InetAddress.getAllByName(host)));
      background.run(next::run);
      lookup = next;
      lookupBegan = now;
    }
    return lookup;
  }
}
