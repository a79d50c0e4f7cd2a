package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Verifies that an expired value leaves the disk early, and still supersedes older values (invariant 5). */
class ExpiredStubTest {

    private static final byte[] LARGE = new byte[3 << 20];

    @Test
    void stubSupersedesValueOfReplicaThatWasDown() {
        assertThat(readAfterStaleReplicaReturns(Mutant.NONE)).isNull();
        assertThat(readAfterStaleReplicaReturns(StorageMutants.HIDE_EXPIRED_STUBS))
                .isNotNull();
    }

    private static byte @Nullable [] readAfterStaleReplicaReturns(Mutant mutant) {
        SingleKeyClient client = new SingleKeyClient(mutant, SimulationProfile.ROUNDS_ALONE);
        client.apply(new AtomicOperation.GetAndPut(TypedValue.string(new byte[1]), ClientRequest.TTL_NONE), null);
        client.advance(Duration.ofSeconds(1));
        NodeId stale = client.crashLastCoordinator();
        expireLargeValue(client);
        assertThat(client.tableBytes()).isNotEmpty().allMatch(bytes -> bytes < LARGE.length);
        // The restart empties the row cache, which still has the whole value.
        NodeId compacted = client.crashLastCoordinator();
        client.crashLastCoordinator();
        client.start(compacted);
        client.start(stale);
        return client.read();
    }

    private static void expireLargeValue(SingleKeyClient client) {
        client.apply(new AtomicOperation.GetAndPut(TypedValue.string(LARGE), 1_000), null);
        client.advance(Duration.ofSeconds(130));
    }
}
