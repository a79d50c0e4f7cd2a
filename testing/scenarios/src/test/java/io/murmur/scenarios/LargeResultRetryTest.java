package io.murmur.scenarios;

import static io.murmur.protocol.ClientRequest.TTL_NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.TypedValue;
import io.murmur.peer.PeerReply;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.spi.HeapShare;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that a retried atomic operation returns its original result, even if that is a large value. */
class LargeResultRetryTest {

    private static final byte[] FIRST = value(1, 2_000);
    private static final byte[] SECOND = value(2, 2_000);
    private static final byte[] THIRD = value(3, 2_000);

    @Test
    void retryReturnsPreviousValueAfterCoordinatorCrashed() {
        for (AtomicOperation operation : List.of(set(SECOND), new AtomicOperation.GetAndRemove())) {
            assertResult(retryAfterCrash(Mutant.NONE, operation), true, FIRST);
        }
        assertUnknown(retryAfterCrash(ExactlyOnceMutants.DROP_LARGE_RESULTS, set(SECOND)));
    }

    private static ClientReply.Result retryAfterCrash(Mutant mutant, AtomicOperation operation) {
        SingleKeyClient client = new SingleKeyClient(mutant);
        client.apply(set(FIRST), null);
        IdempotencyKey origin = client.newOrigin();
        client.apply(operation, origin);
        client.crashLastCoordinator();
        client.apply(set(THIRD), null);

        ClientReply.Result result = client.attempt(operation, origin.asRetry());

        assertThat(client.read()).isEqualTo(THIRD);
        return result;
    }

    @Test
    void failedConditionStaysFailedWhenItLaterHolds() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        client.apply(set(FIRST), null);
        AtomicOperation operation =
                new AtomicOperation.CompareAndSet(TypedValue.string(SECOND), TypedValue.string(THIRD), TTL_NONE);
        IdempotencyKey delayed = client.newOrigin();
        assertResult(client.attempt(operation, delayed.asRetry()), false, FIRST);
        client.apply(set(SECOND), null);

        assertResult(client.attempt(operation, delayed), false, FIRST);
        assertResult(client.attempt(operation, delayed.asRetry()), false, FIRST);
        assertThat(client.read()).isEqualTo(SECOND);
    }

    @Test
    @Tag("slow")
    void operationWithEvictedResultIsNotApplied() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        client.apply(set(FIRST), null);
        AtomicOperation operation =
                new AtomicOperation.CompareAndSet(TypedValue.string(SECOND), TypedValue.string(THIRD), TTL_NONE);
        IdempotencyKey delayed = client.newOrigin();
        assertResult(client.attempt(operation, delayed.asRetry()), false, FIRST);
        byte[] largest = value(4, PeerReply.MAX_RESULT_BYTES - 1);
        client.apply(set(largest), null);
        for (long bytes = 0; bytes < HeapShare.LARGE_RESULTS.of(HeapShare.AMPLE_HEAP_BYTES); bytes += largest.length) {
            client.apply(set(largest), client.newOrigin());
        }
        IdempotencyKey latest = client.newOrigin();
        client.apply(set(SECOND), latest);

        assertUnknown(client.attempt(operation, delayed));
        assertResult(client.attempt(set(SECOND), latest.asRetry()), true, largest);
        assertThat(client.read()).isEqualTo(SECOND);
    }

    @Test
    void resultAboveLimitIsReturnedOnlyToFirstAttempt() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        byte[] tooLarge = value(4, PeerReply.MAX_RESULT_BYTES);
        client.apply(set(tooLarge), null);
        IdempotencyKey origin = client.newOrigin();

        assertResult(client.attempt(set(FIRST), origin), true, tooLarge);
        assertUnknown(client.attempt(set(FIRST), origin.asRetry()));
    }

    private static void assertResult(ClientReply.Result result, boolean isApplied, byte[] value) {
        assertThat(result).isInstanceOfSatisfying(ClientReply.Changed.class, changed -> {
            assertThat(changed.applied()).isEqualTo(isApplied);
            assertThat(changed.value()).isEqualTo(TypedValue.string(value));
        });
    }

    private static void assertUnknown(ClientReply.Result result) {
        assertThat(result)
                .isInstanceOfSatisfying(
                        ClientReply.Failed.class,
                        failed -> assertThat(failed.failure().effect()).isEqualTo(Failure.Effect.UNKNOWN));
    }

    private static AtomicOperation set(byte[] value) {
        return new AtomicOperation.GetAndPut(TypedValue.string(value), TTL_NONE);
    }

    private static byte[] value(int content, int length) {
        byte[] value = new byte[length];
        Arrays.fill(value, (byte) content);
        return value;
    }
}
