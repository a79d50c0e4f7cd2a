package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TagEnvelope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies requests in order to the values of a transaction's keys, and collects the uncommitted changes.
 *
 * <p>A key that a request adds is guessed to be absent, so that the added keys of all requests can be read in one round
 * trip. If a guess is wrong, the caller discards the batch and applies the requests again.
 */
final class TransactionBatch {

    /** Maximum number of one node's requests in a transaction. */
    static final int MAX_CALLS = 64;

    /** Time limit for applying requests, which blocks the keys and the event loop. */
    private static final long MAX_APPLY_NANOS = Duration.ofMillis(10).toNanos();

    /** Number of guessed keys from which no further requests are applied. */
    private static final int MAX_GUESSES = 256;

    private final CallContext context;
    private final Set<Key> guessed = new LinkedHashSet<>();
    private final Map<Key, Cell> cells;
    private Map<Key, Cell.@Nullable Live> newValues = new LinkedHashMap<>();

    TransactionBatch(CallContext context, Map<Key, Cell> locked) {
        this.context = context;
        this.cells = new HashMap<>(locked);
    }

    /** Returns the new value of each changed key, with null for a deletion. */
    Map<Key, Cell.@Nullable Live> newValues() {
        return newValues;
    }

    /** Returns a batch with the same cells and changes, and no guesses. */
    TransactionBatch copy() {
        TransactionBatch copy = new TransactionBatch(context, cells);
        copy.newValues.putAll(newValues);
        return copy;
    }

    /** Returns the keys that were assumed to be absent without being read. */
    List<Key> guessed() {
        return List.copyOf(guessed);
    }

    /** Adds the cells of keys that this batch does not have yet. */
    void addRead(Map<Key, Cell> read) {
        read.forEach(cells::putIfAbsent);
    }

    /** Returns whether all these keys are known to be absent. */
    boolean areAbsent(List<Key> keys) {
        return keys.stream().allMatch(key -> cells.get(key) instanceof Cell.Tombstone);
    }

    /** Returns how many requests to apply in a pass, counted from 0. Requests that keep guessing wrong get fewer. */
    static int maxCalls(int pass) {
        return MAX_CALLS >> Math.clamp(pass - 2, 0, Integer.numberOfTrailingZeros(MAX_CALLS));
    }

    boolean covers(List<Key> keys) {
        return cells.keySet().containsAll(keys);
    }

    /** Returns up to {@code limit} requests from the front of a queue, as long as they use only locked keys. */
    List<TransactionCall<?>> coveredPrefix(Collection<TransactionCall<?>> queue, int limit) {
        return queue.stream()
                .takeWhile(call -> call.isCompleted() || covers(call.keys()))
                .limit(limit)
                .toList();
    }

    /** Returns the current cells of locked keys. */
    Map<Key, Cell> cellsOf(Collection<Key> keys) {
        Map<Key, Cell> selected = new LinkedHashMap<>();
        keys.forEach(key -> selected.put(key, Objects.requireNonNull(cells.get(key))));
        return selected;
    }

    /** Returns whether any value has tags. These were validated only for requests that arrived before the lock. */
    boolean hasTags() {
        return cells.values().stream().anyMatch(cell -> !TagEnvelope.tags(cell).isEmpty());
    }

    /** Adds the changes of a guest. */
    void merge(Map<Key, Cell> changed) {
        cells.putAll(changed);
        changed.forEach((key, cell) -> newValues.put(key, cell instanceof Cell.Live live ? live : null));
    }

    /**
     * Applies requests up to the time and size limits, and returns the applied ones. Fails those that are overdue or
     * exceed a limit on their own. The rest must wait for the next transaction.
     */
    List<TransactionCall<?>> apply(List<TransactionCall<?>> calls) {
        long wallMillis = context.wallMillis();
        List<TransactionCall<?>> applied = new ArrayList<>();
        long untilNanos = context.now() + MAX_APPLY_NANOS;
        for (TransactionCall<?> call : calls) {
            long now = context.now();
            if (!applied.isEmpty() && (now - untilNanos >= 0 || guessed.size() >= MAX_GUESSES)) {
                break;
            }
            // After a stall, this check can run before the deadline timer.
            if (now - call.deadlineNanos() >= 0) {
                call.fail(TransactionCall.TIMED_OUT);
            }
            if (call.isCompleted()) {
                continue;
            }
            Map<Key, Cell.@Nullable Live> changed = call.apply(cells, wallMillis, context.limits());
            if (call.isCompleted()) {
                continue;
            }
            for (Key key : call.keys()) {
                if (!cells.containsKey(key)) {
                    guessed.add(key);
                }
            }
            Failure rejection = rejection(changed);
            if (rejection != null && !guessed.isEmpty()) {
                // The next transaction reads the request's keys first.
                break;
            }
            if (rejection != null) {
                call.fail(rejection);
                continue;
            }
            Map<Key, Cell.@Nullable Live> combined = new LinkedHashMap<>(newValues);
            combined.putAll(changed);
            if (!newValues.isEmpty() && TransactionDecision.maxEncodedBytes(combined) > Limits.VALUE_CEILING_BYTES) {
                break;
            }
            newValues = combined;
            changed.forEach((key, state) -> cells.put(
                    key,
                    state == null
                            ? new Cell.Tombstone(context.hybridClock().stamp())
                            : new Cell.Live(context.hybridClock().stamp(), state.expiresAtMillis(), state.value())));
            call.setInDoubt(!changed.isEmpty());
            applied.add(call);
        }
        return applied;
    }

    /** Returns why the new values exceed a limit, or null if they are allowed. */
    private @Nullable Failure rejection(Map<Key, Cell.@Nullable Live> next) {
        for (Map.Entry<Key, Cell.@Nullable Live> entry : next.entrySet()) {
            Cell.Live state = entry.getValue();
            Failure rejection = state == null
                    ? null
                    : context.limits()
                            .replacementRejection(
                                    entry.getKey(),
                                    state.value(),
                                    Cell.visible(cells.get(entry.getKey()), context.wallMillis()));
            if (rejection != null) {
                return rejection;
            }
        }
        long bytes = TransactionDecision.maxEncodedBytes(next);
        return bytes <= Limits.VALUE_CEILING_BYTES
                ? null
                : new Failure.BadRequest("transaction too large: " + bytes + " bytes; at most "
                        + Limits.VALUE_CEILING_BYTES + " are allowed");
    }
}
