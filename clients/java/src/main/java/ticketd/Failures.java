package ticketd;

import java.util.HashMap;
import java.util.Map;
import ticketd.Cluster.Refusal;
import ticketd.Cluster.Unavailable;

/** The failed attempts of one request. Each may concern only its node. */
final class Failures {
  int count;
  private final int nodes;
  private TicketdException refusal; // The first one.
  private TicketdException doubt; // A failure that may have had an effect.
  private TicketdException explained; // It says more than the silence of another node.
  private int explainedAt;

  Failures(int nodes) {
    this.nodes = nodes;
  }

  boolean endsRound() {
    return count % nodes == 0;
  }

  void add(TicketdException failure) {
    count++;
    if (failure instanceof Refusal) {
      refusal = refusal == null ? failure : refusal;
      doubt = failure.status >= 500 && failure.status != refusal.status ? failure : doubt;
      return;
    }
    doubt = failure;
    if (!failure.name().isEmpty()) {
      explained = failure;
      explainedAt = count;
    }
  }

  /**
   * After a refusal, the other nodes get their turn. Another round needs a node that has asked for
   * patience, so that a dead one does not delay the news of a wrong token.
   */
  void throwIfFinal(TicketdException last, boolean isLate) throws TicketdException {
    if (refusal != null && endsRound() && count - explainedAt >= nodes) {
      throw refusalWithDoubt();
    }
    if (isLate && (endsRound() || last instanceof Unavailable)) {
      throw explained != null ? explained : refusal != null ? refusalWithDoubt() : last;
    }
  }

  private TicketdException refusalWithDoubt() {
    if (doubt == null) {
      return refusal;
    }
    var details = new HashMap<>(refusal.details());
    details.putAll(Map.of("retry", true, "done", "unknown"));
    return new Refusal(refusal.getMessage() + "; another attempt may have taken effect: "
        + doubt.getMessage(), refusal.status, details, true);
  }
}
