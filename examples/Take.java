import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.Map;
import ticketd.Cluster;
import ticketd.Series;
import ticketd.TicketdException;

/**
 * Takes a number of a series. Run it with the library's jar on the class path.
 *
 * <p>The reference is a random UUID that you have stored with the document. HIGHEST is the newest
 * number that you have stored, so that a series that has fallen behind does not repeat it.
 */
public class Take {
  /** Prints the number, or exits with 1. */
  public static void main(String[] args) throws InterruptedException {
    if (args.length < 2 || args.length > 5) {
      fail("usage: Take SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]");
    }
    try {
      LocalDate date = optional(args, 2) == null ? null : LocalDate.parse(args[2]);
      var document = new Series.Document(args[1], date, optional(args, 4), null);
      var cluster = new Cluster(); // reads TICKETD_NODES and TICKETD_TOKEN
      var series = new Series(cluster, args[0], optional(args, 3), Map.of());
      System.out.println(series.take(document));
    } catch (DateTimeParseException e) {
      fail("the date must be YYYY-MM-DD, but is " + e.getParsedString());
    } catch (TicketdException | IllegalArgumentException e) {
      fail(e.getMessage());
    }
  }

  private static String optional(String[] args, int index) {
    return index < args.length && !args[index].isEmpty() ? args[index] : null;
  }

  private static void fail(String message) {
    System.err.println(message);
    System.exit(1);
  }
}
