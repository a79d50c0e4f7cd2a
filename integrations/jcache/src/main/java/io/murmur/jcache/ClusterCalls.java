package io.murmur.jcache;

import io.murmur.client.MurmurException;
import java.util.function.Supplier;
import javax.cache.CacheException;

/** Calls of the cluster that fail as JSR-107 says: with a {@link CacheException}, whose cause is the {@link MurmurException}. */
final class ClusterCalls {

    private ClusterCalls() {}

    static <T> T call(Supplier<T> call) {
        try {
            return call.get();
        } catch (MurmurException e) {
            throw new CacheException(e.getMessage(), e);
        }
    }
}
