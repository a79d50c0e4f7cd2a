package io.murmur.simulation.register;

import io.murmur.model.CacheSizeLimit;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.NotDone;
import io.murmur.simulation.register.RegisterOperation.Unknown;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the history of a key is linearizable (Herlihy and Wing 1990): each operation must appear to take effect
 * at one point between its invocation and its completion, with the result that a sequential register would return.
 * Checking each key separately is sufficient (their theorem 1).
 * <h2>Algorithm</h2>
 *
 * <p>Uses the backtracking search of Wing and Gong (1993): linearize any operation that was invoked before the earliest
 * remaining completion, and backtrack if its result differs from the register's. With Lowe's memoization (2017), each
 * pair of linearized operations and register state is visited once. A pair is also skipped if it was already reached
 * with fewer operations of unknown outcome. The cost therefore depends on concurrency far more than on the length of
 * the history.
 * <ul>
 *   <li>An operation that failed without effect is omitted, so observing its effect is a violation.
 *   <li>An operation with an unknown outcome may take effect at any time after its invocation, or never. It is omitted
 *       if no result contains its value, because it would have been overwritten unobserved.
 *   <li>A value with a TTL may expire as soon as the fastest clock allows, and must expire by the slowest clock. It
 *       must not reappear.
 *   <li>An evictable value may disappear at any time, and must not reappear either.
 *   <li>A {@linkplain RegisterOperation#isRepeatable repeatable} operation may be linearized several times.
 * </ul>
 */
public final class LinearizabilityCheck {

    private static final int MAX_CONFIGURATIONS = 3_000_000;
    private static final int MAX_SHORT_RUN = 4;
    private static final long STACK_BYTES = 32L << 20;

    /** The maximum number of operations in a counterexample. */
    private static final int MAX_EVIDENCE_OPERATIONS = 12;

    private final long driftNanos;
    private final int maxConfigurations;
    private final CacheSizeLimit.Eviction eviction;

    /**
     * Creates a check for a cache without eviction.
     *
     * @param drift the maximum difference between the clocks that decide expiry, including rounding errors
     */
    public LinearizabilityCheck(Duration drift) {
        this(drift, CacheSizeLimit.Eviction.NONE);
    }

    /** Creates a check for a cache with the given eviction policy. */
    public LinearizabilityCheck(Duration drift, CacheSizeLimit.Eviction eviction) {
        this(drift, eviction, MAX_CONFIGURATIONS);
    }

    LinearizabilityCheck(Duration drift, CacheSizeLimit.Eviction eviction, int maxConfigurations) {
        this.eviction = eviction;
        this.driftNanos = drift.toNanos();
        this.maxConfigurations = maxConfigurations;
    }

    /** Checks the operations on one key, which may be given in any order. Assumes that the key was initially absent. */
    public Verdict check(List<RegisterOperation> history) {
        // The search recurses for each operation, so a long history overflows the default stack.
        Executor largeStack = task -> new Thread(null, task, "linearizability check", STACK_BYTES).start();
        return CompletableFuture.supplyAsync(() -> verdictOf(history), largeStack)
                .join();
    }

    private Verdict verdictOf(List<RegisterOperation> history) {
        if (hasOrderWithShortRuns(history)) {
            return new Verdict.Linearizable();
        }
        Verdict whole = new Search(history).verdict();
        return whole instanceof Verdict.NotLinearizable ? shortestCounterexample(history) : whole;
    }

    /**
     * Searches only the orders that have few optional operations in a row. At each dead end, the full search tries every
     * combination of the increments with an unknown outcome. A limited search can find an order, but never refute one.
     */
    private boolean hasOrderWithShortRuns(List<RegisterOperation> history) {
        return IntStream.rangeClosed(1, MAX_SHORT_RUN)
                .anyMatch(maxRun -> new Search(history, maxRun).verdict() instanceof Verdict.Linearizable);
    }

    /** Finds the shortest non-linearizable prefix. Binary search works because linearizability is prefix-closed. */
    private Verdict shortestCounterexample(List<RegisterOperation> history) {
        long[] ends = history.stream()
                .filter(RegisterOperation::isDone)
                .mapToLong(RegisterOperation::completedNanos)
                .sorted()
                .distinct()
                .toArray();
        int good = -1;
        int bad = ends.length - 1;
        while (bad - good > 1) {
            int middle = (good + bad) >>> 1;
            if (new Search(prefixAt(history, ends[middle])).verdict() instanceof Verdict.NotLinearizable) {
                bad = middle;
            } else {
                good = middle;
            }
        }
        List<RegisterOperation> prefix = prefixAt(history, ends[bad]);
        return new Verdict.NotLinearizable(
                List.copyOf(prefix.subList(Math.max(0, prefix.size() - MAX_EVIDENCE_OPERATIONS), prefix.size())));
    }

    /** Returns the prefix of a history at time {@code nanos}. Operations still in flight get an unknown outcome. */
    private static List<RegisterOperation> prefixAt(List<RegisterOperation> history, long nanos) {
        return history.stream()
                .filter(operation -> operation.invokedNanos() <= nanos)
                .map(operation -> operation.completedNanos() <= nanos
                        ? operation
                        : new RegisterOperation(
                                operation.client(),
                                operation.action(),
                                operation.invokedNanos(),
                                nanos,
                                new Unknown("in flight"),
                                operation.isRepeatable()))
                .sorted(Comparator.comparingLong(RegisterOperation::completedNanos))
                .toList();
    }

    /**
     * The state of the register.
     *
     * @param ttlOperation the index of the operation that set the TTL, or -1 if the value never expires
     */
    private record State(@Nullable String value, int ttlOperation) {
        static final int NONE = -1;
        static final State EMPTY = new State(null, NONE);
    }

    /** A memoization key: the successful operations linearized so far, and the resulting register state. */
    private record Configuration(BitSet linearized, State state) {}

    private static final class SearchLimitExceeded extends RuntimeException {
        private static final long serialVersionUID = 1;

        SearchLimitExceeded() {
            super(null, null, false, false);
        }
    }

    private final class Search {
        private final List<RegisterOperation> operations;
        private final BitSet linearized = new BitSet();
        private final BitSet done = new BitSet();
        private final Map<Configuration, List<BitSet>> visited = new HashMap<>();
        private final int maxRun;
        private int visitedCount;
        private int remaining;

        Search(List<RegisterOperation> history) {
            this(history, Integer.MAX_VALUE);
        }

        /** Creates a search that linearizes at most {@code maxRun} optional operations in a row. */
        Search(List<RegisterOperation> history, int maxRun) {
            this.maxRun = maxRun;
            this.operations = history.stream()
                    .filter(operation -> !(operation.result() instanceof NotDone) && !isUnseen(operation, history))
                    .sorted(Comparator.comparingLong(RegisterOperation::invokedNanos))
                    .toList();
            for (int i = 0; i < operations.size(); i++) {
                done.set(i, operations.get(i).isDone());
            }
            this.remaining = done.cardinality();
        }

        Verdict verdict() {
            try {
                return search(State.EMPTY, 0)
                        ? new Verdict.Linearizable()
                        : new Verdict.NotLinearizable(List.copyOf(operations));
            } catch (SearchLimitExceeded e) {
                return new Verdict.Undecided(visitedCount);
            }
        }

        /** Continues after {@code run} optional operations in a row. */
        private boolean search(State state, int run) {
            if (remaining == 0) {
                return true;
            }
            if (wasVisited(state)) {
                return false;
            }
            long earliestCompletion = earliestCompletion();
            int read = matchingRead(state, earliestCompletion);
            if (read >= 0) {
                // A read changes nothing, so no order gains from postponing it.
                return tryOperation(read, state, true, 0);
            }
            return trySuccessfulOperations(state, earliestCompletion)
                    || ((mayExpire(state, earliestCompletion) || mayBeEvicted(state)) && search(State.EMPTY, run))
                    || (run < maxRun && tryOptionalOperations(state, earliestCompletion, run + 1));
        }

        /**
         * Records the current configuration, and returns whether it was already visited with a subset of the operations
         * of unknown outcome that are linearized now.
         */
        private boolean wasVisited(State state) {
            BitSet successful = (BitSet) linearized.clone();
            successful.and(done);
            BitSet unknown = (BitSet) linearized.clone();
            unknown.andNot(done);
            List<BitSet> before =
                    visited.computeIfAbsent(new Configuration(successful, state), ignored -> new ArrayList<>(1));
            for (BitSet fewer : before) {
                BitSet more = (BitSet) fewer.clone();
                more.andNot(unknown);
                if (more.isEmpty()) {
                    return true;
                }
            }
            before.add(unknown);
            if (++visitedCount > maxConfigurations) {
                throw new SearchLimitExceeded();
            }
            return false;
        }

        /**
         * Returns the earliest completion time among the remaining successful operations. The next operation to
         * linearize must have been invoked by then.
         */
        private long earliestCompletion() {
            long end = Long.MAX_VALUE;
            for (int i = linearized.nextClearBit(0); i < operations.size(); i = linearized.nextClearBit(i + 1)) {
                RegisterOperation operation = operations.get(i);
                if (operation.invokedNanos() > end) {
                    break;
                }
                if (operation.isDone()) {
                    end = Math.min(end, operation.completedNanos());
                }
            }
            return end;
        }

        /** Returns the index of a read that may come next and has returned the current value, or -1. */
        private int matchingRead(State state, long earliestCompletion) {
            for (int i = linearized.nextClearBit(0); i < operations.size(); i = linearized.nextClearBit(i + 1)) {
                RegisterOperation operation = operations.get(i);
                if (operation.invokedNanos() > earliestCompletion) {
                    break;
                }
                if (operation.action() instanceof RegisterAction.Read
                        && operation.result().equals(new Done(state.value()))
                        && isPossible(state, operation)) {
                    return i;
                }
            }
            return -1;
        }

        private boolean trySuccessfulOperations(State state, long earliestCompletion) {
            for (int i = linearized.nextClearBit(0); i < operations.size(); i = linearized.nextClearBit(i + 1)) {
                RegisterOperation operation = operations.get(i);
                if (operation.invokedNanos() > earliestCompletion) {
                    break;
                }
                if (operation.result() instanceof Done done && isPossible(state, operation)) {
                    RegisterEffect effect = operation.action().apply(state.value());
                    if (Objects.equals(effect.returnValue(), done.returnValue())
                            && tryOperation(i, after(i, effect, state), true, 0)) {
                        return true;
                    }
                }
            }
            return false;
        }

        /** Continues the search with an operation that is repeatable or has an unknown outcome. */
        private boolean tryOptionalOperations(State state, long earliestCompletion, int run) {
            for (int i = linearized.nextClearBit(0); i < operations.size(); i = linearized.nextClearBit(i + 1)) {
                RegisterOperation operation = operations.get(i);
                if (operation.invokedNanos() > earliestCompletion) {
                    break;
                }
                boolean isConsumed = !operation.isRepeatable();
                boolean isOptional = !operation.isDone() || !isConsumed;
                if (isOptional && isPossible(state, operation) && !hasEquivalent(i)) {
                    State next = after(i, operation.action().apply(state.value()), state);
                    if (!next.equals(state) && tryOperation(i, next, isConsumed, run)) {
                        return true;
                    }
                }
            }
            return false;
        }

        /**
         * Returns whether the search can skip operation {@code i} because an earlier operation has the same effect, has
         * an unknown outcome and is not yet linearized. Always false for an operation that sets a TTL.
         */
        private boolean hasEquivalent(int i) {
            RegisterOperation operation = operations.get(i);
            if (timeToLiveMillis(operation.action()) > 0) {
                return false;
            }
            for (int j = linearized.nextClearBit(0); j < i; j = linearized.nextClearBit(j + 1)) {
                if (!done.get(j) && hasSameEffect(operations.get(j).action(), operation.action())) {
                    return true;
                }
            }
            return false;
        }

        private boolean tryOperation(int i, State next, boolean isConsumed, int run) {
            if (!isConsumed) {
                return search(next, run);
            }
            int one = operations.get(i).isDone() ? 1 : 0;
            linearized.set(i);
            remaining -= one;
            if (search(next, run)) {
                return true;
            }
            remaining += one;
            linearized.clear(i);
            return false;
        }

        private State after(int i, RegisterEffect effect, State before) {
            return switch (effect) {
                case RegisterEffect.Keep ignored -> before;
                case RegisterEffect.Remove ignored -> State.EMPTY;
                case RegisterEffect.Put put ->
                    new State(
                            put.value(),
                            switch (put.expiry()) {
                                case RegisterEffect.Expiry.KeepTtl ignored -> before.ttlOperation();
                                case RegisterEffect.Expiry.SetTtl ttl -> ttl.timeToLiveMillis() > 0 ? i : State.NONE;
                            });
            };
        }

        private boolean mayBeEvicted(State state) {
            return state.value() != null
                    && (eviction.isForAllKeys()
                            || (eviction != CacheSizeLimit.Eviction.NONE && state.ttlOperation() != State.NONE));
        }

        // ---- expiry

        private boolean mayExpire(State state, long earliestCompletion) {
            return state.ttlOperation() != State.NONE
                    && operations.get(state.ttlOperation()).invokedNanos() + ttlNanos(state) - driftNanos
                            <= earliestCompletion;
        }

        /** Returns false if the current value must have expired before {@code operation} was invoked. */
        private boolean isPossible(State state, RegisterOperation operation) {
            if (state.ttlOperation() == State.NONE
                    || !operations.get(state.ttlOperation()).isDone()) {
                return true;
            }
            return operation.invokedNanos()
                    <= operations.get(state.ttlOperation()).completedNanos() + ttlNanos(state) + driftNanos;
        }

        private long ttlNanos(State state) {
            return Duration.ofMillis(timeToLiveMillis(
                            operations.get(state.ttlOperation()).action()))
                    .toNanos();
        }
    }

    /** Returns whether two actions have the same effect on the register, ignoring their results. */
    private static boolean hasSameEffect(RegisterAction one, RegisterAction other) {
        return one.equals(other) || (isRemoval(one) && isRemoval(other));
    }

    private static boolean isRemoval(RegisterAction action) {
        return action instanceof RegisterAction.Remove || action instanceof RegisterAction.Delete;
    }

    private static long timeToLiveMillis(RegisterAction action) {
        return switch (action) {
            case RegisterAction.Write write -> write.timeToLiveMillis();
            case RegisterAction.PutIfAbsent put -> put.timeToLiveMillis();
            case RegisterAction.GetAndSet set -> set.timeToLiveMillis();
            case RegisterAction.CompareAndSet ignored -> RegisterAction.FOREVER;
            case RegisterAction.Append ignored -> RegisterAction.FOREVER;
            case RegisterAction.Increment ignored -> RegisterAction.FOREVER;
            case RegisterAction.Read ignored -> RegisterAction.FOREVER;
            case RegisterAction.Delete ignored -> RegisterAction.FOREVER;
            case RegisterAction.Clear ignored -> RegisterAction.FOREVER;
            case RegisterAction.Remove ignored -> RegisterAction.FOREVER;
        };
    }

    /** Returns the string that an action writes or appends, which identifies its effect, or null if there is none. */
    private static @Nullable String writtenValue(RegisterAction action) {
        return switch (action) {
            case RegisterAction.Write write -> write.value();
            case RegisterAction.PutIfAbsent put -> put.value();
            case RegisterAction.GetAndSet set -> set.value();
            case RegisterAction.CompareAndSet set -> set.replacement();
            case RegisterAction.Append append -> append.suffix();
            case RegisterAction.Increment ignored -> null;
            case RegisterAction.Read ignored -> null;
            case RegisterAction.Delete ignored -> null;
            case RegisterAction.Clear ignored -> null;
            case RegisterAction.Remove ignored -> null;
        };
    }

    /**
     * Returns whether an operation has an unknown outcome and no client observed its value or a derived one. Returns
     * false for a value with a TTL, whose effect may be observed as an absent key.
     */
    private static boolean isUnseen(RegisterOperation operation, List<RegisterOperation> history) {
        String writtenValue = operation.result() instanceof Unknown ? writtenValue(operation.action()) : null;
        if (writtenValue == null || timeToLiveMillis(operation.action()) > 0) {
            return false;
        }
        return RegisterAction.isNumber(writtenValue)
                ? isUnseenNumber(Long.parseLong(writtenValue), history)
                : history.stream()
                        .noneMatch(other ->
                                appearsInResult(writtenValue, other) || isExpected(writtenValue, other.action()));
    }

    /**
     * Returns whether {@code writtenValue} was never observed, either directly or after increments. Returns false if
     * the history contains appends.
     */
    private static boolean isUnseenNumber(long writtenValue, List<RegisterOperation> history) {
        long totalIncrement = 0;
        for (RegisterOperation other : history) {
            if (other.action() instanceof RegisterAction.Append) {
                return false;
            }
            totalIncrement +=
                    other.action() instanceof RegisterAction.Increment increment ? Math.abs(increment.by()) : 0;
        }
        long maxDistance = totalIncrement;
        return history.stream()
                .noneMatch(other -> isWithin(
                                writtenValue,
                                maxDistance,
                                other.result() instanceof Done done ? done.returnValue() : null)
                        || isWithin(
                                writtenValue,
                                maxDistance,
                                other.action() instanceof RegisterAction.CompareAndSet set ? set.expected() : null));
    }

    private static boolean isWithin(long writtenValue, long maxDistance, @Nullable String text) {
        return text != null
                && RegisterAction.isNumber(text)
                && Math.abs(Long.parseLong(text) - writtenValue) <= maxDistance;
    }

    private static boolean appearsInResult(String writtenValue, RegisterOperation operation) {
        return operation.result() instanceof Done done
                && done.returnValue() != null
                && done.returnValue().contains(writtenValue);
    }

    private static boolean isExpected(String writtenValue, RegisterAction action) {
        return action instanceof RegisterAction.CompareAndSet set
                && set.expected() != null
                && set.expected().contains(writtenValue);
    }
}
