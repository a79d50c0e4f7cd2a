package io.murmur.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply.Failed;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientReply.Written;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.WriteAttempts.Attempt;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class WriteAttemptsTest {

    private static final Version FIRST = new Version(1 << 16, new NodeId(0, 1));
    private static final Version HIGHER = FIRST.later(300);
    private static final IdempotencyKey ORIGIN = new IdempotencyKey(FIRST, 5, false, 7);
    private static final IdempotencyKey RESTAMPED =
            new IdempotencyKey(new Version(HIGHER.timestamp() + 1, FIRST.node()), 5, false, 7, FIRST.wallMillis());
    private static final List<Key> KEYS = List.of(Key.of("c", "a"), Key.of("c", "b"), Key.of("c", "c"));
    private static final Result WRITTEN = new Written(FIRST, 2, 2, 0);
    private static final Result UNCHANGED = new ClientReply.Changed(false, null, null);
    private static final Result REJECTED = new Failed(new Failure.Unavailable(1, 2));
    private static final Result TIMED_OUT = new Failed(new Failure.Timeout(1, 2, Effect.UNKNOWN));

    private final WriteAttempts write = new WriteAttempts(ORIGIN, true, timestamp -> timestamp + 1);

    private Attempt send() {
        return write.next(origin -> new ClientRequest.Delete(1, 1, 0, KEYS.get(0), null, false, false, origin));
    }

    private Attempt sendBatch() {
        return write.next(origin -> new ClientRequest.DeleteAll(1, 1, 0, KEYS, null, false, origin));
    }

    private static Result superseded(Effect effect) {
        return new Failed(new Failure.Superseded(HIGHER, effect));
    }

    private static ClientReply one(Result result) {
        return new ClientReply.One(1, 1, result);
    }

    private static ClientReply many(Result... results) {
        return new ClientReply.Many(1, 1, List.of(results));
    }

    @ParameterizedTest
    @EnumSource
    void restampsOnlyAttemptAndKeepsItsStartTime(Effect effect) {
        ClientReply reply = write.onReply(send(), one(superseded(effect)));

        Failure reported = ((Failed) ((ClientReply.One) reply).result()).failure();
        assertThat(reported).isInstanceOf(Failure.Timeout.class);
        assertThat(reported.effect()).isEqualTo(effect);
        assertThat(send().request().origin()).isEqualTo(RESTAMPED);
        assertThat(send().request().origin()).isEqualTo(RESTAMPED.asRetry());
    }

    @Test
    void acceptsAcknowledgementOnlyForLatestVersion() {
        Attempt slow = send();
        write.onReply(send(), one(superseded(Effect.UNKNOWN)));
        Attempt restamped = send();
        send();

        assertThat(write.onLateReply(slow, one(WRITTEN))).isNull();
        assertThat(write.onLateReply(restamped, one(WRITTEN))).isEqualTo(one(WRITTEN));
    }

    @Test
    void changesIdOnlyAfterAllAttemptsWereRejected() {
        Attempt slow = send();
        write.onReply(send(), one(superseded(Effect.NONE)));
        assertThat(write.canRestamp()).isFalse();

        assertThat(write.onLateReply(slow, one(REJECTED))).isNull();
        assertThat(send().request().origin()).isEqualTo(RESTAMPED);
    }

    @Test
    void keepsIdAfterUnknownOutcome() {
        write.onReply(send(), one(TIMED_OUT));
        write.onReply(send(), one(superseded(Effect.NONE)));

        assertThat(send().request().origin()).isEqualTo(ORIGIN.asRetry());
    }

    @Test
    void unsentAttemptIsNotInDoubt() {
        write.onNotSent(send());

        assertThat(send().request().origin()).isEqualTo(ORIGIN);
    }

    @Test
    void unrecordedResultCountsOnlyIfNoRetryCanTakeEffect() {
        Attempt first = send();
        Attempt second = send();
        Attempt third = send();

        assertThat(write.onLateReply(first, one(UNCHANGED))).isNull();
        assertThat(write.onReply(third, one(superseded(Effect.NONE)))).isNotEqualTo(one(UNCHANGED));
        assertThat(write.onLateReply(second, one(REJECTED))).isEqualTo(one(UNCHANGED));
    }

    @ParameterizedTest
    @EnumSource
    void restampsOnlySupersededKeysOfBatch(Effect effect) {
        write.onReply(sendBatch(), many(WRITTEN, TIMED_OUT, superseded(effect)));

        Attempt restamped = sendBatch();
        assertThat(restamped.request().orderingKeys()).containsExactly(KEYS.get(2));
        assertThat(restamped.request().origin()).isEqualTo(RESTAMPED);
        assertThat(write.onReply(restamped, many(REJECTED))).isEqualTo(many(WRITTEN, TIMED_OUT, REJECTED));

        Attempt retry = sendBatch();
        assertThat(retry.request().orderingKeys()).containsExactly(KEYS.get(1));
        assertThat(retry.request().origin()).isEqualTo(ORIGIN.asRetry());
        write.onReply(retry, many(TIMED_OUT));

        assertThat(write.onReply(sendBatch(), many(WRITTEN))).isEqualTo(many(WRITTEN, TIMED_OUT, WRITTEN));
    }
}
