package io.murmur.client.internal.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.ConnectionException;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurException.Effect;
import io.murmur.client.internal.cache.CacheCodec;
import io.murmur.client.internal.view.CallCombiner.LastRequest;
import io.murmur.protocol.ViewOperation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CallCombinerTest {

    private final List<List<String>> requests = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> firstReply = new CompletableFuture<>();
    private CallCombiner<String, String> combiner =
            new CallCombiner<>(new LastRequest(Duration.ofHours(1)), this::send);

    private List<String> send(List<String> calls) {
        requests.add(List.copyOf(calls));
        if (calls.contains("first")) {
            firstReply.join();
        } else if (calls.contains("invalid")) {
            throw CacheCodec.badRequest("too large", null);
        } else if (calls.contains("unlucky")) {
            throw new ConnectionException("connection lost", Effect.UNKNOWN);
        }
        return calls.stream().map(call -> call + "!").toList();
    }

    /** Starts a call, and waits until its thread blocks. */
    private Future<String> start(String call, int elements) {
        FutureTask<String> result = new FutureTask<>(() -> combiner.call(call, elements, 1));
        Thread thread = new Thread(result);
        thread.start();
        while (!thread.getState().toString().endsWith("WAITING") && !result.isDone()) {
            LockSupport.parkNanos(1_000_000);
        }
        return result;
    }

    @Test
    void combinesCallsBehindARequestInFlightUpToTheLimitOfARequest() throws Exception {
        List<Future<String>> results =
                List.of(start("first", 1), start("a", 1), start("b", ViewOperation.MAX_ELEMENTS - 1), start("c", 1));
        firstReply.complete(true);

        assertThat(results).map(Future::get).containsExactly("first!", "a!", "b!", "c!");
        assertThat(requests).containsExactlyInAnyOrder(List.of("first"), List.of("a", "b"), List.of("c"));
    }

    @Test
    void invalidCallDoesNotFailTheOthers() throws Exception {
        List<Future<String>> results = List.of(start("first", 1), start("invalid", 1), start("valid", 1));
        firstReply.complete(true);

        assertThatThrownBy(results.get(1)::get).hasCauseInstanceOf(InvalidRequestException.class);
        assertThat(results.get(2).get()).isEqualTo("valid!");
    }

    @Test
    void doesNotRepeatCallsWhoseOutcomeIsUnknown() {
        List<Future<String>> results = List.of(start("first", 1), start("unlucky", 1), start("other", 1));
        firstReply.complete(true);

        results.subList(1, 3)
                .forEach(call -> assertThatThrownBy(call::get).hasCauseInstanceOf(ConnectionException.class));
        assertThat(requests).hasSize(2);
    }

    @Test
    void stalledRequestDoesNotBlockLaterCalls() {
        combiner = new CallCombiner<>(new LastRequest(Duration.ofMillis(1)), this::send);
        Future<String> stalled = start("first", 1);

        assertThat(combiner.call("later", 1, 1)).isEqualTo("later!");
        assertThat(stalled).isNotDone();
        firstReply.complete(true);
    }
}
