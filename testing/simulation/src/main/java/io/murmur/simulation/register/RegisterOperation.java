package io.murmur.simulation.register;

import io.murmur.model.Version;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A client operation on one key, with the outcome that the client observed.
 *
 * @param client the client's display name
 * @param invokedNanos a time before the request was sent. All operations of a history must use the same clock
 * @param completedNanos a time after the client received the result or timed out
 */
public record RegisterOperation(
        String client, RegisterAction action, long invokedNanos, long completedNanos, Result result) {

    /** The outcome that the client observed. */
    public sealed interface Result {}

    /** The operation took effect between its invocation and its completion, and returned the given value. */
    public record Done(@Nullable String returnValue) implements Result {}

    /**
     * The operation failed and will never take effect.
     *
     * @param superseding the version that the next attempt must exceed, or null
     */
    public record NotDone(String reason, @Nullable Version superseding) implements Result {
        public NotDone(String reason) {
            this(reason, null);
        }
    }

    /**
     * The operation may take effect at any time after its invocation, or never.
     *
     * @param superseding the version that the next attempt must exceed, or null
     */
    public record Unknown(String reason, @Nullable Version superseding) implements Result {
        public Unknown(String reason) {
            this(reason, null);
        }
    }

    boolean isDone() {
        return result instanceof Done;
    }

    @Override
    public String toString() {
        String outcome = switch (result) {
            case Done done -> done.returnValue() == null ? "nothing" : '"' + done.returnValue() + '"';
            case NotDone notDone -> "not done: " + notDone.reason();
            case Unknown unknown -> "unknown: " + unknown.reason();
        };
        return String.format(
                Locale.ROOT,
                "%s %.3f to %.3f ms: %s -> %s",
                client,
                invokedNanos / 1e6,
                completedNanos / 1e6,
                action,
                outcome);
    }
}
