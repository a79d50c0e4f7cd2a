package io.murmur.cli.demo;

import io.murmur.client.AsyncCache;
import io.murmur.client.RequestOptions;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads back every acknowledged object and verifies its value byte for byte. */
final class ReadBackCheck {

    private final int[] acknowledgedIds;
    private final AsyncCache<byte[], byte[]> cache;
    private final RequestOptions options;
    private final int maxInFlight;
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private boolean isSending;
    private int next;
    private int pending;
    private final Map<Verdict, Integer> counts = new EnumMap<>(Verdict.class);

    ReadBackCheck(int[] acknowledgedIds, AsyncCache<byte[], byte[]> cache, RequestOptions options, int maxInFlight) {
        this.acknowledgedIds = acknowledgedIds;
        this.cache = cache;
        this.options = options;
        this.maxInFlight = maxInFlight;
    }

    /** The result of reading one object. */
    private enum Verdict {
        FOUND,
        MISSING,
        DIFFERENT,
        UNREADABLE
    }

    /** Number of acknowledged objects, in total and by result. */
    record Result(int acknowledged, int found, int missing, int different, int unreadable) {
        boolean isComplete() {
            return found == acknowledged;
        }
    }

    /** Starts the check and returns a future that completes when all objects have been read. Call only once. */
    CompletableFuture<Result> start() {
        sendMore();
        return ended.thenApply(ignored -> result());
    }

    private synchronized Result result() {
        return new Result(
                acknowledgedIds.length,
                count(Verdict.FOUND),
                count(Verdict.MISSING),
                count(Verdict.DIFFERENT),
                count(Verdict.UNREADABLE));
    }

    private int count(Verdict verdict) {
        return counts.getOrDefault(verdict, 0);
    }

    private synchronized void sendMore() {
        if (isSending) {
            return;
        }
        isSending = true;
        while (pending < maxInFlight && next < acknowledgedIds.length) {
            int id = acknowledgedIds[next++];
            pending++;
            cache.get(DemoObjects.key(id), options)
                    .whenComplete(
                            (value, failure) -> onResult(failure == null ? compare(id, value) : Verdict.UNREADABLE));
        }
        isSending = false;
        if (pending == 0 && next == acknowledgedIds.length) {
            ended.complete(null);
        }
    }

    private static Verdict compare(int id, Optional<byte[]> value) {
        if (value.isEmpty()) {
            return Verdict.MISSING;
        }
        return Arrays.equals(value.get(), DemoObjects.value(id)) ? Verdict.FOUND : Verdict.DIFFERENT;
    }

    private synchronized void onResult(Verdict verdict) {
        pending--;
        counts.merge(verdict, 1, Integer::sum);
        sendMore();
    }
}
