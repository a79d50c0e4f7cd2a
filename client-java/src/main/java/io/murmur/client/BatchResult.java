package io.murmur.client;

import java.util.Map;

/**
 * The per-key results of a multi-key operation. The operation is not atomic: some keys may succeed while others fail.
 * The maps belong to the caller, and are not thread-safe.
 */
public interface BatchResult<K, T> {

    /** Returns the keys that succeeded; {@code getAll} omits keys that have no value. */
    Map<K, T> succeeded();

    /** Returns the keys that failed, each with its exception. Writes report them only in a {@link BatchException}. */
    Map<K, MurmurException> failed();
}
