package ticketd;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;

/**
 * Remembers the address of one host, so that requests go on while its name server is down. Lookups
 * run in the background, one at a time, because they have no timeout and ignore interrupts.
 */
final class Resolver {
  /** Most lookups end in the JVM's cache, which decides how often the name server is asked. */
  private static final long REFRESH_INTERVAL = SECONDS.toNanos(1);

  private final String host;
  private volatile InetAddress known;
  private Future<InetAddress> lookup;
  private long lookupBegan;

  Resolver(String host) {
    this.host = host;
  }

  /** Returns the last known address. Waits for a lookup only if none has ever succeeded. */
  InetAddress address(long timeout) throws IOException, InterruptedException {
    Future<InetAddress> latest = refresh();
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
  private synchronized Future<InetAddress> refresh() {
    long now = System.nanoTime();
    if (lookup == null
        || lookup.isDone() && (known == null || now - lookupBegan >= REFRESH_INTERVAL)) {
      var next = new FutureTask<>(() -> known = InetAddress.getByName(host));
      Background.run(next::run);
      lookup = next;
      lookupBegan = now;
    }
    return lookup;
  }
}
