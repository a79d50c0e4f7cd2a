package io.murmur.quorum.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.quorum.FaultyNodes;
import io.murmur.quorum.Transactions;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which keys a transaction reports as contended. */
class ContendedKeysTest {

    private final Cluster cluster = new Cluster();
    private final List<CasOutcome<Boolean>> outcomes = new ArrayList<>();

    private static final class Cluster extends FaultyNodes {

        Cluster() {
            super(1, 0);
        }

        @Override
        public void submitRequests() {}

        @Override
        public void onCrash(Node node) {}
    }

    @Test
    void transactionsOnDifferentKeysHaveNoConflicts() {
        write(Duration.ofSeconds(1), "a", "b");
        cluster.runFor(Duration.ofMillis(200));
        write(Duration.ZERO, "c", "d");
        cluster.runFor(Duration.ofSeconds(2));

        assertThat(outcomes).hasSize(2).allMatch(CasOutcome.Done.class::isInstance);
        assertThat(conflicts()).isEmpty();
    }

    @Test
    void countsAShortWaitOnce() {
        write(Duration.ofMillis(230), "a", "shared");
        cluster.runFor(Duration.ofMillis(200));
        write(Duration.ZERO, "b", "shared");
        cluster.runFor(Duration.ofSeconds(2));

        assertThat(outcomes).hasSize(2).allMatch(CasOutcome.Done.class::isInstance);
        assertThat(conflicts()).containsExactly("shared 1");
    }

    @Test
    void countsALongWaitOnceAndBeforeItEnds() {
        write(Duration.ofSeconds(2), "a", "shared");
        cluster.runFor(Duration.ofMillis(200));
        write(Duration.ZERO, "b", "shared");
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(outcomes).isEmpty();
        assertThat(conflicts()).containsExactly("shared 1");

        cluster.runFor(Duration.ofSeconds(2));
        assertThat(outcomes).hasSize(2).allMatch(CasOutcome.Done.class::isInstance);
        assertThat(conflicts()).containsExactly("shared 1");
    }

    private List<String> conflicts() {
        return cluster.nodes.values().stream()
                .flatMap(node -> node.shard.hotKeys().snapshot(cluster.time.nanos()).contended().stream())
                .map(sum -> new String(sum.key(), UTF_8) + " " + sum.sum())
                .toList();
    }

    /** Starts a transaction that writes keys, and whose function takes some time. */
    private void write(Duration runTime, String... names) {
        List<Key> keys = Stream.of(names).map(name -> Key.of("cache", name)).toList();
        TransactionFunction<Boolean> function = view -> {
            keys.forEach(key -> Transactions.put(view, key, new byte[1]));
            CompletableFuture<Boolean> result = new CompletableFuture<>();
            cluster.time.after(runTime, () -> result.complete(true));
            return result;
        };
        long now = cluster.time.nanos();
        cluster.randomNode()
                .shard
                .submit(
                        new AtomicRequest.Transaction<>(
                                keys, Consistency.SERIAL, now, now + 5_000_000_000L, () -> true, function),
                        outcomes::add);
    }
}
