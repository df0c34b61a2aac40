package ticketd;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The future that all jobs of one holder share, because a copy for each would stay in memory until
 * the loss. So no job can complete or cancel it.
 */
final class Loss extends CompletableFuture<Void> {
  /** Returns true for the first call. */
  boolean signal() {
    return super.complete(null);
  }

  /** Forgets the action when the result is canceled. The JDK does so only for "either" stages. */
  @Override
  public CompletableFuture<Void> thenRun(Runnable action) {
    var unwanted = new CompletableFuture<Void>();
    CompletableFuture<Void> result = runAfterEither(unwanted, action);
    result.whenComplete((nothing, failure) -> unwanted.cancel(false));
    return result;
  }

  @Override
  public CompletableFuture<Void> orTimeout(long timeout, TimeUnit unit) {
    return thenRun(() -> {}).orTimeout(timeout, unit);
  }

  @Override
  public CompletableFuture<Void> completeOnTimeout(Void value, long timeout, TimeUnit unit) {
    return thenRun(() -> {}).completeOnTimeout(value, timeout, unit);
  }

  @Override
  public boolean complete(Void value) {
    return false;
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    return false;
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    return false;
  }
}
