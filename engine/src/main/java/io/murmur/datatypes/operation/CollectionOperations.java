package io.murmur.datatypes.operation;

import io.murmur.datatypes.collection.WrongTypeException;
import io.murmur.model.Cell;
import io.murmur.model.DataType;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientReply.Elements.KeyEffect;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.spi.atomic.UpdateFunction.Update;
import org.jspecify.annotations.Nullable;

/** Applies the operations that all views share. They do not read the elements. */
final class CollectionOperations {
    private CollectionOperations() {}

    static Update<Result> apply(Cell.@Nullable Live current, Arguments arguments, long nowMillis) {
        DataType expected = arguments.dataType();
        if (expected == DataType.STRING) {
            throw new InvalidOperationException("a string has no view");
        }
        if (current != null && DataType.of(current.value()) != expected) {
            throw new WrongTypeException();
        }
        return switch (arguments.type()) {
            case COLLECTION_TTL ->
                new Update.Keep<>(
                        Arguments.ttl(current == null ? null : ExpiringValue.keyExpiresAtMillis(current), nowMillis));
            case COLLECTION_EXPIRE -> expire(current, arguments.expiresAtMillis(1, nowMillis));
            case COLLECTION_CLEAR ->
                current == null
                        ? new Update.Keep<>(Elements.of(0))
                        : new Update.Remove<>(Elements.of(1).withEffect(KeyEffect.DELETED));
            default -> throw new IllegalArgumentException("not an operation of all views: " + arguments.type());
        };
    }

    private static Update<Result> expire(Cell.@Nullable Live current, long expiresAtMillis) {
        if (current == null || ExpiringValue.keyExpiresAtMillis(current) == expiresAtMillis) {
            return new Update.Keep<>(Elements.of(current == null ? 0 : 1));
        }
        ExpiringValue next = ExpiringValue.of(current.value(), expiresAtMillis);
        return new Update.Put<>(
                next.value(), next.expiresAtMillis(), Elements.of(1).withEffect(KeyEffect.UPDATED));
    }
}
