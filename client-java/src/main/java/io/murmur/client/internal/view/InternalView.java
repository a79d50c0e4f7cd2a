package io.murmur.client.internal.view;

import io.murmur.client.CollectionView;
import io.murmur.client.TtlResult;
import io.murmur.client.internal.options.Durations;
import io.murmur.client.internal.result.DefaultTtlResult;
import io.murmur.model.DataType;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Implements the methods that all views share, and lets a transaction redirect their operations. */
public interface InternalView extends CollectionView {
    ViewRequests requests();

    /** Returns a view of the same type, with the same codecs, that uses other requests. */
    CollectionView with(ViewRequests other);

    /** Returns the type that the key must hold. */
    DataType dataType();

    @Override
    default void clear() {
        requests().execute(Opcode.COLLECTION_CLEAR, List.of(), ViewOperation.codeOf(dataType()));
    }

    @Override
    default boolean expire(Duration ttl) {
        return setTtl(Durations.checkTtl("ttl", ttl).toMillis());
    }

    @Override
    default boolean persist() {
        return setTtl(ClientRequest.TTL_NONE);
    }

    private boolean setTtl(long wireTtl) {
        return requests().number(Opcode.COLLECTION_EXPIRE, List.of(), ViewOperation.codeOf(dataType()), wireTtl) > 0;
    }

    @Override
    default TtlResult ttl() {
        return ttlResult(requests().number(Opcode.COLLECTION_TTL, List.of(), ViewOperation.codeOf(dataType())));
    }

    /** Converts the result of {@link Opcode#COLLECTION_TTL} or {@link Opcode#MAP_TTL}. */
    static TtlResult ttlResult(long millis) {
        return new DefaultTtlResult(
                millis != ViewOperation.TTL_ABSENT,
                millis > 0 ? Optional.of(Duration.ofMillis(millis)) : Optional.empty());
    }
}
