package io.murmur.node.http.api;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import org.jspecify.annotations.Nullable;

/** The response of {@code /caches/removals/ID}: the progress of deleting the keys with a prefix. */
public record RemovalStatus(
        long id,
        String cache,
        long removed,
        int partitionsDone,
        int partitions,
        boolean finished,
        @JsonSetter(nulls = Nulls.SET) @Nullable String error) {}
