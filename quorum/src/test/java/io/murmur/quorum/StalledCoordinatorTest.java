package io.murmur.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests Redis commands that a node read before a stall and processes afterwards, when their clients may have retried
 * elsewhere.
 */
class StalledCoordinatorTest {

    private static final Failure NOT_DONE = Failure.Timeout.notStarted(2);

    private final ShardTestBench bench = new ShardTestBench(
                    Layouts.ring(3), settings -> ShardTestBench.withTimeouts(settings, Duration.ofSeconds(10)))
            .warmUp();
    private final long arrivedNanos = bench.clock().monotonicNanos();
    private final long deadlineNanos = arrivedNanos + Duration.ofMinutes(1).toNanos();

    static Stream<LongFunction<ClientRequest>> writes() {
        return Stream.of(Consistency.TWO, Consistency.QUORUM)
                .flatMap(level -> Stream.of(
                        deadline -> new ClientRequest.Put(
                                1, 1, deadline, ShardTestBench.KEY, TypedValue.string(new byte[1]), 0, level),
                        deadline -> new ClientRequest.Delete(1, 1, deadline, ShardTestBench.KEY, level)));
    }

    @ParameterizedTest
    @MethodSource("writes")
    void doesNotStartWriteAfterLongStall(LongFunction<ClientRequest> write) {
        bench.freeze(Duration.ofMillis(1600));

        bench.shard.coordinate(write.apply(deadlineNanos), arrivedNanos, Requester.UNKNOWN, bench.replies::add);
        bench.endTask();
        bench.advance(Duration.ZERO);

        assertThat(bench.result(ClientReply.Failed.class).failure()).isEqualTo(NOT_DONE);
        assertThat(bench.sentTo(ShardTestBench.SECOND, PeerRequest.class)).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("writes")
    void startsWriteAfterShortStall(LongFunction<ClientRequest> write) {
        bench.freeze(Duration.ofMillis(400));

        bench.shard.coordinate(write.apply(deadlineNanos), arrivedNanos, Requester.UNKNOWN, bench.replies::add);
        bench.endTask();
        bench.advance(Duration.ZERO);

        assertThat(bench.sentTo(ShardTestBench.SECOND, PeerRequest.Store.class)).hasSize(1);
    }

    @Test
    void atomicOperationTimeoutStartsAtArrival() {
        List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
        List<Key> keys =
                List.of(Key.of(ShardTestBench.KEY.cache(), "{t}a"), Key.of(ShardTestBench.KEY.cache(), "{t}b"));
        bench.freeze(Duration.ofSeconds(15));

        UpdateFunction<Boolean> put =
                (current, now) -> new UpdateFunction.Update.Put<>(TypedValue.string(new byte[1]), Cell.NEVER, true);
        bench.shard.submit(
                new AtomicRequest.OneKey<>(
                        ShardTestBench.KEY, Consistency.SERIAL, arrivedNanos, deadlineNanos, null, put),
                outcomes::add);
        bench.endTask();
        bench.shard.submit(Transactions.of(keys, arrivedNanos, deadlineNanos, view -> true), outcomes::add);
        bench.endTask();
        bench.advance(Duration.ofMillis(1));

        assertThat(outcomes)
                .hasSize(2)
                .allSatisfy(outcome -> assertThat(
                                ((CasOutcome.Failed<Boolean>) outcome).failure().effect())
                        .isEqualTo(Failure.Effect.NONE));
    }
}
