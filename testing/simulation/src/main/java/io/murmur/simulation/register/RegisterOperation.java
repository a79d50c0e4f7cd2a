package io.murmur.simulation.register;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A client operation on one key, with the outcome that the client observed.
 *
 * @param client the client's display name
 * @param invokedNanos a time before the request was sent. All operations of a history must use the same clock
 * @param completedNanos a time after the client received the result or timed out
 * @param isRepeatable whether the operation is a last-write-wins write, which may take effect several times before it
 *     completes: it gets a higher version after a conflict, and its earlier version may already have been read
 */
public record RegisterOperation(
        String client,
        RegisterAction action,
        long invokedNanos,
        long completedNanos,
        Result result,
        boolean isRepeatable) {

    /** Creates an operation at a majority level, where only a clear is repeatable. */
    public RegisterOperation(
            String client, RegisterAction action, long invokedNanos, long completedNanos, Result result) {
        this(client, action, invokedNanos, completedNanos, result, action instanceof RegisterAction.Clear);
    }

    /** Returns this operation for a cluster in which plain writes and deletes are last-write-wins. */
    public RegisterOperation withLastWriteWins() {
        boolean isPlain = (action instanceof RegisterAction.Write write && !write.atomic())
                || (action instanceof RegisterAction.Delete delete && !delete.atomic());
        return new RegisterOperation(client, action, invokedNanos, completedNanos, result, isRepeatable || isPlain);
    }

    /** The outcome that the client observed. */
    public sealed interface Result {}

    /** The operation took effect between its invocation and its completion, and returned the given value. */
    public record Done(@Nullable String returnValue) implements Result {}

    /** The operation failed and will never take effect. */
    public record NotDone(String reason) implements Result {}

    /** The operation may take effect at any time after its invocation, or never. */
    public record Unknown(String reason) implements Result {}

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
