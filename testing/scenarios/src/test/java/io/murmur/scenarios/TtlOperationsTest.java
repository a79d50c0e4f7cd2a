package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.TypedValue;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Verifies how atomic operations treat expiry times when each request goes through a different coordinator. */
class TtlOperationsTest {

    private static final Duration TTL = Duration.ofSeconds(3);

    /** The smallest value that replicas do not record as the result of a get-and-touch. */
    private static final byte[] LARGE = new byte[PeerReply.MAX_SMALL_RESULT_BYTES];

    @Test
    void updatedValueExpiresAtItsOriginalTime() {
        assertThat(survivesUpdates(Mutant.NONE)).isFalse();
        assertThat(survivesUpdates(PaxosMutants.REPLACE_DROPS_TTL)).isTrue();
    }

    private static boolean survivesUpdates(Mutant mutant) {
        SingleKeyClient client = new SingleKeyClient(mutant);
        client.apply(new AtomicOperation.PutIfAbsent(TypedValue.string(new byte[1]), TTL.toMillis()), null);
        client.apply(new AtomicOperation.Replace(TypedValue.string(new byte[2]), AtomicOperation.TTL_KEEP), null);
        client.apply(
                new AtomicOperation.CompareAndSet(
                        TypedValue.string(new byte[2]), TypedValue.string(new byte[3]), AtomicOperation.TTL_KEEP),
                null);
        client.apply(new AtomicOperation.GetAndPut(TypedValue.string(new byte[4]), AtomicOperation.TTL_KEEP), null);
        return isPresentAfterTtl(client);
    }

    @Test
    void retriedTouchOfLargeValueSucceedsWithoutUndoingALaterTtlChange() {
        assertThat(survivesRetriedTouch(Mutant.NONE)).isTrue();
        assertThat(survivesRetriedTouch(ExactlyOnceMutants.REPEAT_RETRIED_TOUCH))
                .isFalse();
    }

    private static boolean survivesRetriedTouch(Mutant mutant) {
        SingleKeyClient client = new SingleKeyClient(mutant);
        client.apply(new AtomicOperation.PutIfAbsent(TypedValue.string(LARGE), ClientRequest.TTL_NONE), null);
        AtomicOperation touch = new AtomicOperation.GetAndTouch(TTL.toMillis());
        IdempotencyKey first = client.newOrigin();
        assertThat(client.apply(touch, first).value()).isEqualTo(TypedValue.string(LARGE));
        client.apply(new AtomicOperation.Expire(ClientRequest.TTL_NONE), null);
        client.apply(touch, first.asRetry());
        return isPresentAfterTtl(client);
    }

    private static boolean isPresentAfterTtl(SingleKeyClient client) {
        client.advance(TTL.multipliedBy(2));
        return client.read() != null;
    }
}
