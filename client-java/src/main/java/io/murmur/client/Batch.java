package io.murmur.client;

import java.util.Map;

/**
 * The per-key results of a multi-key operation. The operation is not atomic: some keys may succeed while others fail.
 *
 * @param done the keys that succeeded; {@code getAll} omits keys that have no value
 * @param failed the keys that failed, each with its exception
 */
public record Batch<K, T>(Map<K, T> done, Map<K, MurmurException> failed) {}
