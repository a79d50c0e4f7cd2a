package io.murmur.client.internal.options;

import io.murmur.client.ConsistencyLevel;
import io.murmur.model.Consistency;

/** Implements {@link ConsistencyLevel}. */
public record DefaultConsistencyLevel(Consistency wireLevel) implements ConsistencyLevel {
    @Override
    public String toString() {
        return wireLevel.toString();
    }
}
