package io.murmur.cache.feed;

import io.murmur.cluster.Timers;
import io.murmur.cluster.message.TrackingMessage;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads at QUORUM that are made of owners' reports, for the keys that have changed lately (decision 0045).
 *
 * <p>A read at QUORUM is done when a majority of owners have said, since it began, that they hold the same cell. Owners report each change, and what they hold then. So one question to
 * all of them, and their next reports, say that of all keys at once: what an owner has last reported of a key it still holds, or it would have reported more. On the control thread.
 */
final class ReportedReads {

    /** Owners that have not answered by then do not count. */
    private static final Duration PATIENCE = Duration.ofMillis(50);

    /** Those that were late are not waited for again so long: they may be far away, or gone. */
    private static final Duration WITHOUT_THE_LATE = Duration.ofSeconds(1);

    private final Clock clock;
    private final Timers timers;
    private final Supplier<@Nullable Ring> rings;
    private final ReportStreams streams;
    private final Map<Key, KeyReports> reports;
    private final List<Question> questions = new ArrayList<>();

    private Set<NodeId> late = Set.of();
    private long lateSinceNanos;

    /** For each slot, the last report that has taken back what was said of it; null before the first. */
    private long @Nullable [] doubtedIn;

    /** Reads that have all been made; to be used at once. */
    interface Values {

        /** Of none. */
        Values NONE = key -> Optional.empty();

        /** Returns what a key holds; empty where the reports do not say. */
        Optional<ClientReply.Value> of(Key key);
    }

    private record Question(long number, Timers.Timer patience, Consumer<Values> then) {}

    ReportedReads(
            Clock clock,
            Timers timers,
            Supplier<@Nullable Ring> rings,
            ReportStreams streams,
            Map<Key, KeyReports> reports) {
        this.clock = clock;
        this.timers = timers;
        this.rings = rings;
        this.streams = streams;
        this.reports = reports;
    }

    /** Reads once the owners have answered a question that is put to them now. */
    void await(long question, Consumer<Values> then) {
        questions.add(new Question(question, timers.after(PATIENCE, () -> doWithoutTheLate(question)), then));
    }

    /**
     * Takes note of a report whose changes are in the {@link KeyReports}.
     *
     * @param number of it among all that have been taken, from 1
     */
    void took(TrackingMessage.AsOf asOf, long number) {
        for (TrackingMessage.SlotRange slots : asOf.doubted()) {
            if (doubtedIn == null) {
                doubtedIn = new long[Slots.COUNT];
            }
            Arrays.fill(doubtedIn, slots.first(), Math.max(slots.first(), slots.last()) + 1, number);
        }
        if (clock.monotonicNanos() - lateSinceNanos > WITHOUT_THE_LATE.toNanos()) {
            late = Set.of();
        }
        while (!questions.isEmpty() && late.containsAll(streams.behind(questions.getFirst().number))) {
            endUpTo(questions.getFirst().number);
        }
    }

    private void doWithoutTheLate(long question) {
        late = streams.behind(question);
        lateSinceNanos = clock.monotonicNanos();
        endUpTo(question);
    }

    private void endUpTo(long last) {
        while (!questions.isEmpty() && questions.getFirst().number <= last) {
            Question question = questions.removeFirst();
            question.patience.cancel();
            question.then.accept(values(question.number));
        }
    }

    private Values values(long question) {
        Ring ring = rings.get();
        if (ring == null) {
            return Values.NONE;
        }
        Set<NodeId> answered = streams.answered(question, ring.epoch());
        long nowMillis = clock.wallMillis();
        return key -> Optional.ofNullable(read(key, ring, answered, nowMillis));
    }

    private ClientReply.@Nullable Value read(Key key, Ring ring, Set<NodeId> answered, long nowMillis) {
        KeyReports known = reports.get(key);
        Cell cell = known == null ? null : known.cell();
        if (known == null
                || cell == null
                || !known.isPlannedFor(ring)
                || known.plan().isJoint()
                || (doubtedIn != null && doubtedIn[key.slot()] >= known.heldIn())) {
            return null;
        }
        int holders = known.holdersAmong(answered);
        return known.plan().requirement(Level.QUORUM).isMetBy(holders, known.plan())
                ? new ClientReply.Value(Cell.visible(cell, nowMillis), cell.version(), Integer.bitCount(holders))
                : null;
    }
}
