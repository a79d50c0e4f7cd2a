package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.internal.cache.BulkOperations;
import io.murmur.client.internal.cache.InternalCache;
import io.murmur.client.internal.connection.SimulatedClock;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BulkOperationsTest {

    /** More than the retry budget allows. */
    private static final int FAILED_ATTEMPTS = 210;

    @Test
    void retriesOverloadedEntryUntilItIsWrittenAlthoughAnotherIsInvalid() {
        List<ClientRequest.BulkEntry> entries = Stream.of("invalid", "valid")
                .map(key -> new ClientRequest.BulkEntry(Key.of("texts", key), TypedValue.CACHED_MISS, Cell.NEVER))
                .toList();
        AtomicInteger attempts = new AtomicInteger();
        try (FakeCluster cluster = FakeCluster.of(1)) {
            cluster.node(1).when(ClientRequest.BulkPut.class, (request, peer) -> {
                ClientRequest.BulkPut put = (ClientRequest.BulkPut) request;
                ClientReply.Result invalid = new ClientReply.Failed(new Failure.BadRequest("too large"));
                ClientReply.Result valid = attempts.incrementAndGet() <= FAILED_ATTEMPTS
                        ? new ClientReply.Failed(new Failure.Overloaded("busy"))
                        : new ClientReply.Written(
                                Objects.requireNonNull(put.origin()).version(), 1, 1, 0);
                peer.reply(new ClientReply.Many(put.id(), 1, List.of(invalid, valid)));
            });
            Cache<String, String> cache = FakeCluster.texts(new SimulatedClock(cluster).client());

            Map<Key, MurmurException> failures = new BulkOperations(
                            ((InternalCache<String, String>) cache.async()).requests())
                    .putAll(entries, RequestOptions.defaults().timeout(Duration.ofMinutes(1)))
                    .join();

            assertThat(failures).containsOnlyKeys(entries.get(0).key());
            assertThat(attempts).hasValue(FAILED_ATTEMPTS + 1);
        }
    }
}
