package io.murmur.cli.demo;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.murmur.client.AsyncCache;
import io.murmur.client.RequestOptions;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/** The number of acknowledged objects, in total and by the result of reading them back. */
record ReadBackCheck(int acknowledged, int found, int missing, int different, int unreadable) {

    /** The result of reading one object. */
    private enum Verdict {
        FOUND,
        MISSING,
        DIFFERENT,
        UNREADABLE
    }

    /** Reads back every acknowledged object and verifies its value byte for byte. Blocks until all have been read. */
    static ReadBackCheck run(int[] ids, AsyncCache<byte[], byte[]> cache, RequestOptions options, int maxInFlight) {
        Multiset<Verdict> verdicts = ConcurrentHashMultiset.create();
        IntFunction<CompletableFuture<?>> read = index -> cache.get(DemoObjects.key(ids[index]), options)
                .handle((value, failure) -> failure == null ? compare(ids[index], value) : Verdict.UNREADABLE)
                .thenAccept(verdicts::add);
        ClosedLoop.run(ids.length, maxInFlight, read).join();
        return new ReadBackCheck(
                ids.length,
                verdicts.count(Verdict.FOUND),
                verdicts.count(Verdict.MISSING),
                verdicts.count(Verdict.DIFFERENT),
                verdicts.count(Verdict.UNREADABLE));
    }

    private static Verdict compare(int id, Optional<byte[]> value) {
        if (value.isEmpty()) {
            return Verdict.MISSING;
        }
        return Arrays.equals(value.get(), DemoObjects.value(id)) ? Verdict.FOUND : Verdict.DIFFERENT;
    }

    boolean isComplete() {
        return found == acknowledged;
    }
}
