package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transactions that overloaded replicas or a slow function delay. */
class SlowTransactionTest {

    private static final Key KEY = Key.of("cache", "key");

    private final Cluster cluster = new Cluster();
    private final List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
    private int runs;

    private static final class Cluster extends FaultyNodes {

        Cluster() {
            super(1, 0);
        }

        @Override
        public Duration minPurgeAge() {
            return Duration.ofSeconds(40);
        }

        @Override
        public void submitRequests() {}

        @Override
        public void onCrash(Node node) {}
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1 << 20})
    void waitsForOverloadedReplicas(int bytes) {
        cluster.nodes.values().forEach(node -> node.storage.overloadedWrites = 3);

        write(bytes, Duration.ZERO);
        cluster.quiesce();

        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
        assertThat(runs).isOne();
    }

    @ParameterizedTest
    @CsvSource({"2, true", "5, false"})
    void toleratesStallInProportionToItsProgress(int stallSeconds, boolean isCommitted) {
        write(1, Duration.ofSeconds(12));
        cluster.runFor(Duration.ofSeconds(12));

        cluster.time.advance(Duration.ofSeconds(stallSeconds));
        cluster.quiesce();

        assertThat(outcomes)
                .singleElement()
                .isInstanceOf(isCommitted ? CasOutcome.Done.class : CasOutcome.Failed.class);
    }

    @Test
    void restartsWhenItsVersionsApproachThePurgeAge() {
        long startMillis = cluster.time.clock(0).wallMillis();

        write(1, Duration.ofSeconds(21));
        cluster.runFor(Duration.ofSeconds(22));

        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Done.class);
        Cell stored = cluster.nodes.values().stream()
                .map(node -> node.storage.held().get(KEY))
                .filter(Cell.Live.class::isInstance)
                .findFirst()
                .orElseThrow();
        assertThat(stored.version().wallMillis()).isGreaterThan(startMillis + 20_000);
    }

    /** Starts to write a value for a client that keeps waiting. Only the first run of the function takes time. */
    private void write(int bytes, Duration firstRun) {
        TransactionFunction<Boolean> function = view -> {
            Transactions.put(view, KEY, new byte[bytes]);
            CompletableFuture<Boolean> result = new CompletableFuture<>();
            cluster.time.after(runs++ == 0 ? firstRun : Duration.ZERO, () -> result.complete(true));
            return result;
        };
        long now = cluster.time.nanos();
        cluster.randomNode()
                .shard
                .submit(
                        new AtomicRequest.Transaction<>(
                                List.of(KEY), Consistency.SERIAL, now, now + 1_000_000_000L, () -> true, function),
                        outcomes::add);
    }
}
