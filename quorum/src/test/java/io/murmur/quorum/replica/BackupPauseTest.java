package io.murmur.quorum.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.quorum.FaultyNodes;
import io.murmur.quorum.Transactions;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionView;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests backups whose per-node snapshots are taken at different times, during transactions and with lost and reordered
 * messages.
 */
class BackupPauseTest {

    private static final int SEEDS = 40;
    private static final int STEPS = 4000;
    private static final List<Key> KEYS = List.of(Key.of("cache", "{a}1"), Key.of("cache", "{a}2"));

    /** Each transaction makes both values one byte longer. About half of the backups omit one node. */
    private static final class Backups extends FaultyNodes {

        private final boolean pauses;
        private final Deque<Runnable> steps = new ArrayDeque<>();
        private int pausing;
        private int changing;
        int withChanges;
        int torn;

        Backups(long seed, boolean pauses) {
            super(seed, 0.2);
            this.pauses = pauses;
            run(STEPS, false);
        }

        @Override
        public void onCrash(Node node) {}

        @Override
        public void submitRequests() {
            if (changing < 2) {
                change();
            }
            if (steps.isEmpty()) {
                planBackup();
            } else if (pausing == 0 && random.nextInt(4) == 0) {
                steps.remove().run();
            }
        }

        private void change() {
            changing++;
            Function<TransactionView, Boolean> grow = view -> {
                byte[] next = new byte[length(Transactions.get(view, KEYS.getFirst())) + 1];
                KEYS.forEach(key -> Transactions.put(view, key, next));
                return true;
            };
            randomNode()
                    .shard
                    .submit(
                            Transactions.of(KEYS, time.nanos(), time.nanos() + 1_000_000_000L, grow),
                            outcome -> changing--);
        }

        private void planBackup() {
            List<Node> participants = new ArrayList<>(nodes.values());
            Collections.shuffle(participants, random);
            if (random.nextBoolean()) {
                participants.removeLast();
            }
            Map<Key, Cell> saved = new HashMap<>();
            if (pauses) {
                steps.add(() -> participants.forEach(this::pause));
            }
            // The first key is saved earlier, as if it belonged to other nodes or shards.
            for (boolean isFirst : List.of(true, false)) {
                for (Node node : participants) {
                    steps.add(() -> Maps.filterKeys(node.storage.held(), key -> key.equals(KEYS.getFirst()) == isFirst)
                            .forEach((key, cell) -> saved.merge(key, cell, Cell::mergePresent)));
                }
            }
            steps.add(() -> {
                participants.forEach(node -> node.shard.backupPause().end());
                int first = restoredLength(KEYS.get(0), saved);
                withChanges += first > 0 ? 1 : 0;
                torn += first == restoredLength(KEYS.get(1), saved) ? 0 : 1;
            });
        }

        private void pause(Node node) {
            pausing++;
            node.shard.backupPause().start(Duration.ofMinutes(1), () -> pausing--);
        }

        @Override
        public void quiesce() {
            nodes.values().forEach(node -> node.shard.backupPause().end());
            super.quiesce();
        }
    }

    private static int restoredLength(Key key, Map<Key, Cell> saved) {
        return length((Cell.Live) saved.get(key));
    }

    private static int length(Cell.@Nullable Live cell) {
        return cell == null ? 0 : cell.value().length();
    }

    @Test
    void backupNeverContainsPartialTransaction() {
        int withChanges = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Backups backups = new Backups(seed, true);
            assertThat(backups.torn).as("seed %d", seed).isZero();
            withChanges += backups.withChanges;
        }
        assertThat(withChanges).isGreaterThan(2 * SEEDS);
    }

    @Test
    void backupWithoutPauseCanContainPartialTransaction() {
        assertThat(IntStream.range(0, 200)
                        .filter(seed -> new Backups(seed, false).torn > 0)
                        .findFirst())
                .as("a seed that tears a backup")
                .isPresent();
    }

    /** A fault-free cluster that starts one transaction while all nodes are paused. */
    private static final class Paused extends FaultyNodes {

        @Nullable
        CasOutcome<Boolean> outcome;

        long elapsedNanos;

        Paused(Duration timeout) {
            super(1, 0);
            nodes.values().forEach(node -> node.shard.backupPause().start(timeout, () -> {}));
            Function<TransactionView, Boolean> change = view -> {
                KEYS.forEach(key -> Transactions.put(view, key, new byte[1]));
                return true;
            };
            long started = time.nanos();
            randomNode().shard.submit(Transactions.of(KEYS, started, started + 1_000_000_000L, change), result -> {
                outcome = result;
                elapsedNanos = time.nanos() - started;
            });
            quiesce();
        }

        @Override
        public void submitRequests() {}

        @Override
        public void onCrash(Node node) {}
    }

    @Test
    void pauseTimesOutAndDelayedTransactionCommits() {
        Paused paused = new Paused(Duration.ofMillis(300));

        assertThat(Objects.requireNonNull(paused.outcome)).isInstanceOf(CasOutcome.Done.class);
        assertThat(Duration.ofNanos(paused.elapsedNanos)).isBetween(Duration.ofMillis(300), Duration.ofMillis(320));
    }

    @Test
    @Tag("random")
    void backupsAreConsistentUnderManySeeds() {
        Seeds.runFor(
                Duration.ofSeconds(5),
                seed -> assertThat(new Backups(seed, true).torn).isZero());
    }
}
