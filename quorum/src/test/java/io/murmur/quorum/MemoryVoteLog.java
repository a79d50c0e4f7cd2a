package io.murmur.quorum;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VoteLog.Recovered;
import io.murmur.spi.VotedKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** The votes of a test storage. As in the commit log, an outcome becomes durable only with the next fsync. */
final class MemoryVoteLog implements VoteLog {

    private final Map<Version, Recovered> durable;
    private final Map<Version, Recovered> current;
    private final List<Runnable> unsynced = new ArrayList<>();
    private final Executor log;
    private final BiConsumer<Key, Cell> visibleCells;
    private final BiConsumer<Key, Cell> durableCells;

    /**
     * Opens the votes.
     *
     * @param durable the votes that survive a crash
     * @param log runs a task after the next fsync
     */
    MemoryVoteLog(
            Map<Version, Recovered> durable,
            Executor log,
            BiConsumer<Key, Cell> visibleCells,
            BiConsumer<Key, Cell> durableCells) {
        this.durable = durable;
        this.current = new LinkedHashMap<>(durable);
        this.log = log;
        this.visibleCells = visibleCells;
        this.durableCells = durableCells;
    }

    /** Returns the current votes, so that a test may ask at any time. */
    @Override
    public List<Recovered> recovered() {
        return List.copyOf(current.values());
    }

    @Override
    public void add(VoteHeader header, List<VotedKey> keys, Consumer<PromiseOutcome> callback) {
        log.execute(() -> {
            syncOutcomes();
            add(current, header, keys);
            add(durable, header, keys);
            callback.accept(new PromiseOutcome.Recorded());
        });
    }

    private static void add(Map<Version, Recovered> votes, VoteHeader header, List<VotedKey> keys) {
        Recovered earlier = votes.get(header.id());
        List<VotedKey> all = new ArrayList<>(earlier == null ? List.of() : earlier.keys());
        keys.forEach(key -> all.add(VotedKey.logged(key.key(), key.cell())));
        votes.put(header.id(), new Recovered(header, all, false));
    }

    @Override
    public void commit(Version id) {
        commit(current, id, visibleCells);
        unsynced.add(() -> commit(durable, id, durableCells));
    }

    private static void commit(Map<Version, Recovered> votes, Version id, BiConsumer<Key, Cell> cells) {
        Recovered vote = votes.get(id);
        if (vote != null) {
            vote.keys().stream().filter(key -> key.cell() != null).forEach(key -> cells.accept(key.key(), key.cell()));
            List<VotedKey> keys =
                    vote.keys().stream().map(key -> key.withCell(null)).toList();
            votes.put(id, new Recovered(vote.header(), keys, true));
        }
    }

    @Override
    public void remove(Version id) {
        current.remove(id);
        unsynced.add(() -> durable.remove(id));
    }

    /** Makes the outcomes durable. */
    void syncOutcomes() {
        unsynced.forEach(Runnable::run);
        unsynced.clear();
    }
}
