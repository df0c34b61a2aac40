package ticketd;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.regex.Pattern;

/**
 * A real, empty ticketd for the tests of an application. While it runs, it gets the requests of all
 * clusters, so no test can take a real number. A cluster that is created meanwhile never uses any
 * other node.
 */
public final class ThrowawayNode implements AutoCloseable {
  /** Runs the program $1 until its input ends, so the node goes away even if the JVM is killed. */
  private static final String SCRIPT = """
      exec 2>&1
      trap '' PIPE
      directory=$(mktemp -d "${TMPDIR:-/tmp}/ticketd-XXXXXX") || exit
      "$1" start --id 1 --path "$directory/data" --http-port 0 --raft-port 0 --durability low &
      trap '' HUP INT TERM
      exec >/dev/null 2>&1
      read -r _
      kill -TERM -$$
      wait
      rm -rf "$directory"
      """;
  private static final Pattern SERVING = Pattern.compile("serving: http (\\S+) ");
  private static final Deque<ThrowawayNode> RUNNING = new ConcurrentLinkedDeque<>();

  private final Process script;
  private final String url;
  private final Cluster cluster;

  private ThrowawayNode(Process script, String url) {
    this.script = script;
    this.url = url;
    cluster = new Cluster(new Settings(), url);
  }

  /** Starts the program that the variable TICKETD names, or else ticketd from the PATH. */
  public static ThrowawayNode start() {
    var command = new ProcessBuilder(
        "setsid", "/bin/sh", "-c", SCRIPT, "sh", Settings.variable("TICKETD", "ticketd"));
    command.environment().keySet().removeIf(name -> name.startsWith("TICKETD_"));
    try {
      Process script = command.start();
      var node = new ThrowawayNode(script, urlInLog(script));
      RUNNING.add(node);
      return node;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the node's URL, such as for the variable TICKETD_NODES of a child process. */
  public String url() {
    return url;
  }

  /** Returns a cluster of this node, even if tests that run in parallel have started others. */
  public Cluster cluster() {
    return cluster;
  }

  /** Stops the node, and deletes its data. */
  @Override
  public void close() {
    RUNNING.remove(this);
    cluster.close();
    end(script);
  }

  /** Returns the newest node that runs, or null. */
  static ThrowawayNode newest() {
    return RUNNING.peekLast();
  }

  private static String urlInLog(Process script) throws IOException {
    var log = new StringBuilder();
    try (var lines = script.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        var serving = SERVING.matcher(line);
        if (serving.find()) return "http://" + serving.group(1);
        log.append('\n').append(line);
      }
    }
    end(script);
    throw new IOException("ticketd did not start. Is it on the PATH, or in $TICKETD?" + log);
  }

  private static void end(Process script) {
    try {
      script.getOutputStream().close();
      script.waitFor();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) { // The script still cleans up.
      Thread.currentThread().interrupt();
    }
  }
}
