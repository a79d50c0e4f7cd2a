package io.murmur.simulation.listappend;

import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * A transaction or a single command, with the outcome that its client observed.
 *
 * @param name identifies the transaction in explanations
 * @param position orders this transaction with others of its connection
 * @param operations the operations in program order. Reads have results only if the transaction has committed
 * @param isRepeatable whether this is a last-write-wins write of one key, such as a clear, which may take effect
 *     several times before it ends
 * @param startNanos a time before the request was sent. All transactions of a history must use the same clock
 * @param endNanos a time after the client received the result or stopped waiting
 */
public record ListTransaction(
        String name,
        Position position,
        List<ListOperation> operations,
        boolean isRepeatable,
        long startNanos,
        long endNanos,
        Outcome outcome) {

    /** Stands for the absence of all keys before the history. */
    static final ListTransaction INITIAL = new ListTransaction(
            "the initial state", Position.NONE, List.of(), false, Long.MIN_VALUE, Long.MIN_VALUE, Outcome.COMMITTED);

    /**
     * The place of a transaction on its connection.
     *
     * @param lanes the names of its lanes. A lane is a connection, or one slot of a connection. Its transactions take
     *     effect and end in the order of the history
     * @param packet is equal for transactions that the node has received together. Of their writes in one lane, a
     *     prefix takes effect
     */
    public record Position(List<String> lanes, long packet) {

        /** The position of a transaction that only real time orders. */
        public static final Position NONE = new Position(List.of(), 0);
    }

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
