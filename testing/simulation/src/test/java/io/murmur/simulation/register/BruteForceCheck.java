package io.murmur.simulation.register;

import io.murmur.simulation.register.RegisterEffect.Expiry;
import io.murmur.simulation.register.RegisterOperation.Done;
import io.murmur.simulation.register.RegisterOperation.NotDone;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A brute-force linearizability check for small histories, used as a test oracle. Models each operation and each expiry
 * as an event, and tries every order of every subset. Event times are in nanoseconds.
 */
final class BruteForceCheck {

    /** The number of extra times that a repeatable action may take effect. */
    private static final int REPEATS = 2;

    private static final long NEVER = Long.MAX_VALUE / 4;

    private final List<Event> events = new ArrayList<>();

    /** An operation taking effect or a value expiring. Compared by identity. */
    private static final class Event {
        /** Null for an expiry. */
        private final @Nullable RegisterOperation operation;

        private final long from;
        private final long to;
        private final boolean isRequired;
        /** For an expiry, the event that wrote the expiring value. Null for an operation. */
        private final @Nullable Event expiring;
        /** For a repetition of a successful operation, the final occurrence, which it must precede. Otherwise null. */
        private final @Nullable Event last;

        Event(
                @Nullable RegisterOperation operation,
                long from,
                long to,
                boolean isRequired,
                @Nullable Event expiring,
                @Nullable Event last) {
            this.operation = operation;
            this.from = from;
            this.to = to;
            this.isRequired = isRequired;
            this.expiring = expiring;
            this.last = last;
        }
    }

    private record State(@Nullable String value, @Nullable Event ttlEvent) {}

    private BruteForceCheck(List<RegisterOperation> history, long drift) {
        for (RegisterOperation operation : history) {
            if (operation.result() instanceof NotDone) {
                continue;
            }
            boolean isDone = operation.isDone();
            long end = isDone ? operation.completedNanos() : NEVER;
            Event last = new Event(operation, operation.invokedNanos(), end, isDone, null, null);
            List<Event> occurrences = new ArrayList<>(List.of(last));
            for (int i = 0; operation.isRepeatable() && i < REPEATS; i++) {
                occurrences.add(new Event(operation, operation.invokedNanos(), end, false, null, isDone ? last : null));
            }
            events.addAll(occurrences);
            RegisterEffect effect = operation.action().apply(null);
            if (effect instanceof RegisterEffect.Put put
                    && put.expiry() instanceof Expiry.SetTtl ttl
                    && ttl.timeToLiveMillis() > 0) {
                long ttlNanos = ttl.timeToLiveMillis() * 1_000_000;
                for (Event event : occurrences) {
                    events.add(new Event(
                            null,
                            operation.invokedNanos() + ttlNanos - drift,
                            isDone ? end + ttlNanos + drift : NEVER,
                            false,
                            event,
                            null));
                }
            }
        }
    }

    static boolean isLinearizable(List<RegisterOperation> history, long driftNanos) {
        return new BruteForceCheck(history, driftNanos).search(new ArrayList<>(), 0, new State(null, null));
    }

    private boolean search(List<Event> linearized, long time, State state) {
        if (events.stream().noneMatch(event -> event.isRequired && !linearized.contains(event))) {
            return true;
        }
        for (Event event : events) {
            if (linearized.contains(event) || (event.last != null && linearized.contains(event.last))) {
                continue;
            }
            long at = Math.max(time, event.from);
            if (at > event.to || mustHaveExpired(state, at)) {
                continue;
            }
            State next = after(event, state);
            if (next != null && (event.isRequired || !next.equals(state))) {
                linearized.add(event);
                if (search(linearized, at, next)) {
                    return true;
                }
                linearized.remove(linearized.size() - 1);
            }
        }
        return false;
    }

    private boolean mustHaveExpired(State state, long at) {
        return state.ttlEvent() != null
                && events.stream().anyMatch(event -> event.expiring == state.ttlEvent() && at > event.to);
    }

    private static @Nullable State after(Event event, State state) {
        RegisterOperation operation = event.operation;
        if (operation == null) {
            return state.ttlEvent() == event.expiring ? new State(null, null) : null;
        }
        RegisterEffect effect = operation.action().apply(state.value());
        if (event.isRequired
                && !(operation.result() instanceof Done done
                        && Objects.equals(done.returnValue(), effect.returnValue()))) {
            return null;
        }
        return switch (effect) {
            case RegisterEffect.Keep ignored -> state;
            case RegisterEffect.Remove ignored -> new State(null, null);
            case RegisterEffect.Put put ->
                new State(
                        put.value(),
                        switch (put.expiry()) {
                            case Expiry.KeepTtl ignored -> state.ttlEvent();
                            case Expiry.SetTtl ttl -> ttl.timeToLiveMillis() > 0 ? event : null;
                        });
        };
    }
}
