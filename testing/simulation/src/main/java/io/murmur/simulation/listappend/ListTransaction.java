package io.murmur.simulation.listappend;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A transaction or a single command, with the outcome that its client observed.
 *
 * @param name identifies the transaction in explanations
 * @param connection the connection that orders this transaction with others, or null. Transactions of a connection that
 *     share a key take effect in the order of the history, unless both only read it. They also end in that
 *     order
 * @param isBarrier whether this transaction also takes effect after all earlier ones of its connection, and before all
 *     later ones, whatever their keys
 * @param operations the operations in program order. Reads have results only if the transaction has committed
 * @param isRepeatable whether this is a last-write-wins write of one key, such as a clear, which may take effect
 *     several times before it ends
 * @param startNanos a time before the request was sent. All transactions of a history must use the same clock
 * @param endNanos a time after the client received the result or stopped waiting
 */
public record ListTransaction(
        String name,
        @Nullable String connection,
        boolean isBarrier,
        List<ListOperation> operations,
        boolean isRepeatable,
        long startNanos,
        long endNanos,
        Outcome outcome) {

    /** Stands for the absence of all keys before the history. */
    static final ListTransaction INITIAL = new ListTransaction(
            "the initial state", null, false, List.of(), false, Long.MIN_VALUE, Long.MIN_VALUE, Outcome.COMMITTED);

    /** The outcome that the client observed. */
    public enum Outcome {
        /** The transaction took effect between its start and its end. */
        COMMITTED,
        /** The transaction will never take effect. */
        ABORTED,
        /** The transaction may take effect at any time after its start, or never. */
        UNKNOWN
    }

    boolean isCommitted() {
        return outcome == Outcome.COMMITTED;
    }

    /** Returns the latest time at which the transaction can take effect. */
    long latestNanos() {
        return isCommitted() ? endNanos : Long.MAX_VALUE;
    }

    /** Describes the transaction, with only its operations on the given keys. */
    String describe(Set<String> keys) {
        List<ListOperation> shown = operations.stream()
                .filter(operation -> keys.contains(operation.key()))
                .toList();
        return String.format(
                Locale.ROOT,
                "%s (%s%s, %.3f to %.3f ms): %s%s",
                name,
                isRepeatable ? "repeatable, " : "",
                outcome.name().toLowerCase(Locale.ROOT),
                startNanos / 1e6,
                endNanos / 1e6,
                shown,
                shown.size() < operations.size() ? " and " + (operations.size() - shown.size()) + " more" : "");
    }
}
