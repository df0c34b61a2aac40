package ticketd;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** What to ask, and how patiently. Times are in nanoseconds. */
final class Request {
  /** The JSON of a success, System.nanoTime() before its attempt, and who has sent it. */
  record Reply(Map<String, Object> json, boolean isReplayed, long sent, Node node) {
    String text(String name) {
      return Json.text(json, name);
    }

    /** Returns a field that is an unsigned number in a string, or null. */
    Long number(String name) {
      try {
        return Long.parseUnsignedLong(text(name));
      } catch (NumberFormatException e) {
        return null;
      }
    }

    long age() {
      return System.nanoTime() - sent;
    }
  }

  final String method;
  /** Tells the reply from a proxy's own page, and from the reply to another request. */
  final Predicate<Reply> isExpected;
  String body;
  // These two can only shorten the limits of the cluster.
  long timeout = Long.MAX_VALUE;
  long retryFor = Long.MAX_VALUE;
  /** The node may wait this long on purpose. */
  long wait;
  /** Replaces the preferred node, unless it is null. */
  Node first;
  /** Replaces the cluster's slots for calls, unless it is null. */
  Semaphore slots;
  /** With --redirect, only the leader answers. */
  boolean mayBeRedirected;
  /** False ends the call like an interrupt, but only before the next attempt. */
  BooleanSupplier isWanted = () -> true;
  /** Numbers the attempts to take a lock. */
  AtomicLong polls;

  private final StringBuilder target = new StringBuilder();
  private char separator = '?';

  Request(String method, Predicate<Reply> isExpected, String... segments) {
    this.method = method;
    this.isExpected = isExpected;
    for (String segment : segments) target.append('/').append(encode(segment));
  }

  /** Adds a parameter, unless its value is null or empty. */
  Request with(String name, Object value) {
    if (value != null && !value.toString().isEmpty()) {
      target.append(separator).append(encode(name)).append('=').append(encode(value.toString()));
      separator = '&';
    }
    return this;
  }

  String nextTarget() {
    return polls == null ? target.toString() : target + "&poll=" + polls.incrementAndGet();
  }

  /** Throws an IllegalArgumentException unless the condition holds. */
  static void require(boolean condition, String message) {
    if (!condition) throw new IllegalArgumentException(message);
  }

  static String requireName(Cluster cluster, String name) {
    Objects.requireNonNull(cluster, "cluster");
    require(name != null && !name.isEmpty(), "the name is empty");
    return name;
  }

  /** URLEncoder writes a space as +, but in a path that is a plus sign. */
  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
