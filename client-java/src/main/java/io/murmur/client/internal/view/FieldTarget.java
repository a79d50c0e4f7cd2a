package io.murmur.client.internal.view;

import io.murmur.client.internal.cache.ComputeQueue;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.FieldCondition;
import io.murmur.protocol.ViewOperation.Opcode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads one field of a map, and changes it if it has exactly the expected bytes. A change keeps the field's TTL. */
final class FieldTarget implements ComputeQueue.Target {

    private final ViewRequests requests;
    private final byte[] name;

    FieldTarget(ViewRequests requests, byte[] name) {
        this.requests = requests;
        this.name = name;
    }

    @Override
    public Object id() {
        return List.of(requests.key(), ByteBuffer.wrap(name));
    }

    @Override
    public CompletableFuture<Optional<TypedValue>> read(DefaultRequestOptions options) {
        return requests.send(get(), options).thenApply(FieldTarget::valueOf);
    }

    Optional<TypedValue> readNow() {
        return valueOf(requests.execute(get()));
    }

    @Override
    public CompletableFuture<Boolean> write(
            Optional<TypedValue> expected, Optional<TypedValue> value, DefaultRequestOptions options) {
        // A batch that has stored a value and removed it again is ordered at its read.
        return expected.isEmpty() && value.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : requests.send(exchange(expected, value), options).thenApply(result -> result.number() > 0);
    }

    boolean writeNow(Optional<TypedValue> expected, Optional<TypedValue> value) {
        return requests.execute(exchange(expected, value)).number() > 0;
    }

    private ViewOperation get() {
        return ViewOperation.of(Opcode.MAP_GET, List.of(ViewElement.named(name)));
    }

    private static Optional<TypedValue> valueOf(Elements found) {
        return found.elements().stream()
                .findFirst()
                .map(field -> TypedValue.string(Objects.requireNonNull(field.value())));
    }

    private ViewOperation exchange(Optional<TypedValue> expected, Optional<TypedValue> value) {
        ViewElement next = new ViewElement(name, value.map(TypedValue::bytes).orElse(null), 0);
        return ViewOperation.of(
                Opcode.MAP_EXCHANGE,
                expected.map(before -> List.of(next, new ViewElement(name, before.bytes(), 0)))
                        .orElse(List.of(next)),
                ViewOperation.codeOf(expected.isPresent() ? FieldCondition.EQUAL : FieldCondition.ABSENT),
                AtomicOperation.TTL_KEEP);
    }
}
