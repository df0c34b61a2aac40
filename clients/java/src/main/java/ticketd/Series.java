package ticketd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static ticketd.Request.require;

import java.time.LocalDate;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import ticketd.Request.Reply;

/**
 * Numbers documents without gaps. Keep it: it sends the newest number that it got with each take,
 * so that a register that has fallen behind refuses as "register-behind".
 */
public final class Series {
  /**
   * What gets a number. All values but the reference may be null.
   *
   * @param reference a random UUID that you have stored with the document
   * @param date the day that the document shows
   * @param fingerprint tells the document from another one with the same reference
   * @param period for a format with {period}
   */
  public record Document(String reference, LocalDate date, String fingerprint, String period) {
    /** Refuses values with which different documents would share one number. */
    public Document {
      require(!isEmpty(reference) && !UNSET.matcher(reference).matches()
          && (period == null || !UNSET.matcher(period).matches()),
          "the reference or the period comes from a variable that was never set");
      require(UTF_8.newEncoder().canEncode(reference + " " + fingerprint + " " + period),
          "the document has half of a surrogate pair");
    }

    /** Makes a document without a fingerprint or a period. */
    public Document(String reference, LocalDate date) {
      this(reference, date, null, null);
    }
  }

  /** How programs print a value that was never set, including the nil UUID. */
  private static final Pattern UNSET =
      Pattern.compile("[0-]{24,}|None|null|NULL|undefined|<nil>|\\[object \\w+]");
  private static final Comparator<String> TEXT_ORDER =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  private final Cluster cluster;
  private final String name;
  private final Map<String, String> definition;
  private final AtomicReference<Reply> newest;

  /**
   * Makes a series, without a request.
   *
   * @param highest the newest number that you have stored, or null
   * @param definition has keys such as "format". Unless it is empty, a take creates the series if
   *     it is missing
   */
  public Series(Cluster cluster, String name, String highest, Map<String, String> definition) {
    this.cluster = cluster;
    this.name = Request.requireName(cluster, name);
    this.definition = Map.copyOf(definition);
    newest = new AtomicReference<>(onlyText(highest == null ? "" : highest, false));
  }

  /** Creates the series. Fails if it exists with another definition. */
  public void create() throws TicketdException, InterruptedException {
    var request = new Request("PUT", reply -> reply.text("name").equals(name), "series", name);
    definition.forEach(request::with);
    cluster.ask(request);
  }

  /** Gives the document the next number, or returns the one that it has. It is safe to repeat. */
  public String take(Document document) throws TicketdException, InterruptedException {
    return take(document, null);
  }

  /** Is like {@link #take(Document)}, but sends {@code highest} unless that is null or empty. */
  public String take(Document document, String highest)
      throws TicketdException, InterruptedException {
    String sent = orNewest(highest);
    Reply taken = change(new Request("PUT",
        reply -> isAbout(reply, document, "issued") && !reply.text("text").isEmpty(),
        "series", name, "refs", document.reference)
        .with("date", document.date).with("fingerprint", document.fingerprint)
        .with("period", document.period).with("highest", sent));
    remember(sent, taken);
    return taken.text("text");
  }

  /** Takes up to 10,000 numbers, all or none, and returns them in the same order. */
  public List<String> takeMany(List<Document> documents)
      throws TicketdException, InterruptedException {
    return takeMany(documents, null);
  }

  /** Is like {@link #takeMany(List)}, but sends {@code highest} unless that is null or empty. */
  public List<String> takeMany(List<Document> documents, String highest)
      throws TicketdException, InterruptedException {
    if (documents.isEmpty()) return List.of();
    String sent = orNewest(highest);
    Reply taken = change(batch(documents, sent));
    var texts = ((List<?>) taken.json().get("numbers")).stream().map(String::valueOf).toList();
    remember(sent, onlyText(Collections.max(texts, TEXT_ORDER), taken.isReplayed()));
    return texts;
  }

  /**
   * Voids the document's reference, and returns its number, or "" if it has none. An empty cluster
   * says that of every reference, so this call then checks the newest number, like a take.
   */
  public String voidDocument(Document document, String reason)
      throws TicketdException, InterruptedException {
    return voidDocument(document, reason, null);
  }

  /** Is like the other void, but checks {@code highest} unless that is null or empty. */
  public String voidDocument(Document document, String reason, String highest)
      throws TicketdException, InterruptedException {
    String text = change(new Request("PUT", reply -> isAbout(reply, document, "void"),
        "series", name, "refs", document.reference, "void")
        .with("reason", reason).with("fingerprint", document.fingerprint)).text("text");
    if (text.isEmpty() && !orNewest(highest).isEmpty()) check(highest, null);
    return text;
  }

  /** A batch with two fingerprints for one reference takes nothing, but checks highest first. */
  private void check(String highest, String period) throws TicketdException, InterruptedException {
    String probe = UUID.randomUUID().toString();
    Request request = batch(List.of(new Document(probe, LocalDate.now(), "a", period),
        new Document(probe, LocalDate.now(), "b", period)), orNewest(highest));
    request.retryFor = 0; // A void must not wait for the end of a pause.
    try {
      change(request);
    } catch (TicketdException e) {
      if (!e.isDecision() && !e.is("paused") || e.is("register-behind")) throw e;
      if (e.is("invalid-period") && period == null) check(highest, "any");
    }
  }

  private Request batch(List<Document> documents, String highest) {
    var takes = new StringJoiner(",", "{" + field("highest", highest) + "\"takes\":[", "]}");
    for (Document each : documents) {
      takes.add("{" + field("date", each.date) + field("fingerprint", each.fingerprint)
          + field("period", each.period) + "\"reference\":" + Json.quote(each.reference) + "}");
    }
    var request = new Request("POST", reply -> reply.json().get("numbers") instanceof List<?> got
        && got.size() == documents.size(), "series", name, "takes");
    request.body = takes.toString();
    return request;
  }

  /** Creates the series if the request finds it missing. */
  private Reply change(Request request) throws TicketdException, InterruptedException {
    try {
      return cluster.ask(request);
    } catch (Cluster.Refusal e) {
      if (!e.is("no-series") || definition.isEmpty()) throw e;
    }
    create();
    return cluster.ask(request);
  }

  private String orNewest(String highest) {
    return isEmpty(highest) ? newest.get().text("text") : highest;
  }

  /**
   * A new number is later than the one that was sent. Other cases need a comparison: replies
   * overtake each other, and a repeated take may return an old number.
   */
  private void remember(String sent, Reply got) {
    newest.updateAndGet(known ->
        known.text("text").equals(sent) && !got.isReplayed() || isLater(got, known) ? got : known);
  }

  private static boolean isLater(Reply one, Reply other) {
    if (one.text("time").isEmpty() || other.text("time").isEmpty()) { // Only the text is known.
      return TEXT_ORDER.compare(one.text("text"), other.text("text")) > 0;
    }
    String field = one.text("period").equals(other.text("period")) ? "number" : "time";
    return TEXT_ORDER.compare(one.text(field), other.text(field)) > 0;
  }

  private static Reply onlyText(String text, boolean isReplayed) {
    return new Reply(Map.of("text", text), isReplayed, 0, null);
  }

  private static boolean isAbout(Reply reply, Document document, String state) {
    return reply.text("reference").equals(document.reference) && reply.text("state").equals(state);
  }

  /** Returns a field of JSON with its comma, or nothing. */
  private static String field(String key, Object value) {
    return isEmpty(value) ? "" : '"' + key + "\":" + Json.quote(value.toString()) + ",";
  }

  private static boolean isEmpty(Object value) {
    return value == null || value.toString().isEmpty();
  }
}
