package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.simulation.SimulatedCrash;
import io.murmur.spi.Storage.PromiseOutcome;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VoteLog;
import io.murmur.spi.VotedKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Crashes a store at random points of its votes and their outcomes, and restarts it with any number of shards. */
class VoteCrashTest {

    private static final int SEEDS = 40;
    private static final int CRASHES = 6;

    private enum Step {
        VOTING,
        OPEN,
        COMMITTED,
        REMOVED
    }

    /** One key of a transaction. Each has its own key, so that no other cell hides a lost one. */
    private static final class Tracked {
        final VoteHeader header;
        final VotedKey key;
        final boolean commits;
        Step started = Step.VOTING;
        Step durable = Step.VOTING;

        Tracked(VoteHeader header, VotedKey key, boolean commits) {
            this.header = header;
            this.key = key;
            this.commits = commits;
        }

        @Override
        public String toString() {
            return key.key() + " commits " + commits + ", started " + started + ", durable " + durable;
        }
    }

    private final List<Tracked> all = new ArrayList<>();
    private final Map<Step, Integer> recoveredSteps = new HashMap<>();
    private SeededStore bench = new SeededStore(TestSettings.tiny(1));
    private int shards = 1;

    VoteCrashTest() throws IOException {}

    @Test
    void votesAndOutcomesSurviveCrashes() throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            bench = new SeededStore(TestSettings.tiny(shards), seed);
            all.clear();
            for (int crash = 0; crash < CRASHES; crash++) {
                runUntilCrash();
                shards = 1 + bench.random.nextInt(3);
                bench.disk.heal();
                bench.disk.crash();
                bench.start(TestSettings.tiny(shards));
                check("seed " + seed);
            }
        }
        assertThat(recoveredSteps.get(Step.OPEN)).isGreaterThan(SEEDS);
        assertThat(recoveredSteps.get(Step.COMMITTED)).isGreaterThan(SEEDS);
    }

    private void runUntilCrash() {
        bench.disk.crashInside(1 + bench.random.nextInt(400));
        try {
            for (int step = 0; step < 1000; step++) {
                int choice = bench.random.nextInt(40);
                if (choice == 0 || all.isEmpty()) {
                    startTransaction();
                } else if (choice < 7) {
                    resolve(all.get(all.size() - 1 - bench.random.nextInt(Math.min(all.size(), 20))));
                } else if (choice == 7) {
                    sync(bench.random.nextInt(shards));
                } else {
                    bench.threads.step();
                }
            }
        } catch (SimulatedCrash expected) {
            // The restart follows.
        }
    }

    private int shardOf(Tracked tracked) {
        return tracked.key.key().slot() % shards;
    }

    private void startTransaction() {
        Cell cell = live(all.size() + 1, 100);
        VoteHeader header = new VoteHeader(cell.version(), key(0), Consistency.SERIAL, List.of(), List.of());
        boolean commits = bench.random.nextInt(4) > 0;
        for (int i = bench.random.nextInt(3); i >= 0; i--) {
            Tracked tracked = new Tracked(header, VotedKey.logged(key(all.size()), cell), commits);
            all.add(tracked);
            bench.store.shard(shardOf(tracked)).votes().add(header, List.of(tracked.key), outcome -> {
                tracked.started = outcome instanceof PromiseOutcome.Recorded ? Step.OPEN : Step.VOTING;
                tracked.durable = tracked.started;
            });
        }
    }

    /** Takes the next step on the key's shard, if all votes of its transaction are logged. */
    private void resolve(Tracked chosen) {
        List<Tracked> keys =
                all.stream().filter(other -> other.header.equals(chosen.header)).toList();
        if (keys.stream().anyMatch(other -> other.started == Step.VOTING)) {
            return;
        }
        VoteLog votes = bench.store.shard(shardOf(chosen)).votes();
        List<Tracked> ofShard = keys.stream()
                .filter(other -> shardOf(other) == shardOf(chosen) && other.started != Step.REMOVED)
                .toList();
        if (chosen.commits && ofShard.stream().anyMatch(other -> other.started == Step.OPEN)) {
            ofShard.forEach(other -> other.started = Step.COMMITTED);
            votes.commit(chosen.header.id());
        } else {
            ofShard.forEach(other -> other.started = Step.REMOVED);
            votes.remove(chosen.header.id());
        }
    }

    private void sync(int shard) {
        Map<Tracked, Step> covered = new LinkedHashMap<>();
        all.stream()
                .filter(tracked -> shardOf(tracked) == shard && tracked.started != Step.VOTING)
                .forEach(tracked -> covered.put(tracked, tracked.started));
        bench.store.shard(shard).promise(1, outcome -> {
            if (outcome instanceof PromiseOutcome.Recorded) {
                covered.forEach((tracked, step) -> tracked.durable = step);
            }
        });
    }

    private void check(String run) {
        Map<Key, Step> recovered = new HashMap<>();
        IntStream.range(0, shards)
                .forEach(shard -> bench.store
                        .shard(shard)
                        .votes()
                        .recovered()
                        .forEach(vote -> vote.keys()
                                .forEach(key ->
                                        recovered.put(key.key(), vote.isCommitted() ? Step.COMMITTED : Step.OPEN))));
        for (Tracked tracked : all) {
            String description = run + ": " + tracked;
            Step step = recovered.getOrDefault(tracked.key.key(), Step.REMOVED);
            Cell stored = read(tracked);
            recoveredSteps.merge(step, 1, Integer::sum);
            assertThat(step).as(description).isGreaterThanOrEqualTo(tracked.durable);
            if (tracked.started == Step.VOTING) {
                assertThat(stored).as(description).isNull();
                continue;
            }
            if (step == Step.REMOVED) {
                assertThat(tracked.started).as(description).isEqualTo(Step.REMOVED);
            }
            if (!tracked.commits || step != Step.OPEN) {
                assertThat(stored).as(description).isEqualTo(tracked.commits ? tracked.key.cell() : null);
            }
            tracked.started = step;
            tracked.durable = step;
        }
    }

    private @Nullable Cell read(Tracked tracked) {
        List<ReadOutcome> outcomes = new ArrayList<>();
        bench.store.shard(shardOf(tracked)).read(tracked.key.key(), outcomes::add);
        bench.threads.runUntil(() -> !outcomes.isEmpty());
        return ((ReadOutcome.Found) outcomes.getFirst()).cell();
    }
}
