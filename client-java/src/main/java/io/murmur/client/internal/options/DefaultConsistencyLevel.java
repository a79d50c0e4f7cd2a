package io.murmur.client.internal.options;

import io.murmur.client.ConsistencyLevel;
import io.murmur.model.Level;

/** Implements {@link ConsistencyLevel}. */
public record DefaultConsistencyLevel(Level wireLevel) implements ConsistencyLevel {
    @Override
    public String toString() {
        return wireLevel.toString();
    }
}
