package io.murmur.client.internal.result;

import io.murmur.client.BatchResult;
import io.murmur.client.MurmurException;
import java.util.Map;

/** Implements {@link BatchResult}. */
public record DefaultBatchResult<K, T>(Map<K, T> succeeded, Map<K, MurmurException> failed)
        implements BatchResult<K, T> {}
