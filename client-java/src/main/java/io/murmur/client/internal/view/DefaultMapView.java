package io.murmur.client.internal.view;

import io.murmur.client.MapView;
import io.murmur.client.RequestOptions;
import io.murmur.client.TtlResult;
import io.murmur.client.internal.cache.ComputeQueue;
import io.murmur.client.internal.options.Durations;
import io.murmur.model.DataType;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.FieldCondition;
import io.murmur.protocol.ViewOperation.Opcode;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements {@link MapView}. */
public record DefaultMapView<F, V>(ViewRequests requests, CheckedCodec<F> fieldCodec, CheckedCodec<V> valueCodec)
        implements MapView<F, V>, InternalView {
    @Override
    public DataType dataType() {
        return DataType.HASH;
    }

    @Override
    public long size() {
        return requests.number(Opcode.MAP_SIZE, List.of());
    }

    @Override
    public Optional<V> get(F field) {
        return requests.elements(Opcode.MAP_GET, fieldCodec.name(field))
                .findFirst()
                .map(found -> valueCodec.decode(found.value(), found.name()));
    }

    @Override
    public Map<F, V> getAll(Collection<? extends F> fields) {
        Map<F, V> found = new LinkedHashMap<>();
        requests.elements(Opcode.MAP_GET, fieldCodec.names(fields))
                .map(this::decode)
                .forEach(entry -> found.put(entry.getKey(), entry.getValue()));
        return Collections.unmodifiableMap(found);
    }

    @Override
    public boolean contains(F field) {
        return requests.number(Opcode.MAP_CONTAINS, fieldCodec.name(field)) > 0;
    }

    @Override
    public boolean put(F field, V value) {
        return requests.number(Opcode.MAP_PUT, List.of(encode(field, value))) > 0;
    }

    @Override
    public boolean put(F field, V value, Duration ttl) {
        return requests.number(Opcode.MAP_PUT_EXPIRING, List.of(encode(field, value)), millis(ttl)) > 0;
    }

    @Override
    public long putAll(Map<? extends F, ? extends V> entries) {
        return requests.number(Opcode.MAP_PUT, encode(entries));
    }

    @Override
    public long putAll(Map<? extends F, ? extends V> entries, Duration ttl) {
        return requests.number(Opcode.MAP_PUT_EXPIRING, encode(entries), millis(ttl));
    }

    @Override
    public boolean putIfAbsent(F field, V value) {
        return requests.number(Opcode.MAP_PUT_IF_ABSENT, List.of(encode(field, value))) > 0;
    }

    @Override
    public boolean putIfAbsent(F field, V value, Duration ttl) {
        return exchange(FieldCondition.ABSENT, List.of(encode(field, value)), millis(ttl))
                        .number()
                > 0;
    }

    /** Stores a value if the field is absent, or else returns the field's value. */
    Optional<V> getOrPut(F field, V value) {
        return exchange(FieldCondition.ABSENT, encode(field, value));
    }

    @Override
    public Optional<V> getAndPut(F field, V value) {
        return exchange(FieldCondition.ALWAYS, encode(field, value));
    }

    @Override
    public Optional<V> replace(F field, V value) {
        return exchange(FieldCondition.PRESENT, encode(field, value));
    }

    @Override
    public boolean compareAndSet(F field, V expected, V value) {
        byte[] name = fieldCodec.encode(field);
        return changeIfEqual(name, expected, (before, found) -> {
            ViewElement next = new ViewElement(name, valueCodec.encodeReplacement(value, found), 0);
            return requests.number(Opcode.MAP_COMPARE_AND_SET, List.of(new ViewElement(name, before, 0), next)) > 0;
        });
    }

    /**
     * Runs a change that requires an expected value. Nodes compare bytes, so the change is repeated if the field has an
     * equal value with a different encoding.
     *
     * @param change receives the bytes to expect, and the same bytes again if they were read from the field
     */
    private boolean changeIfEqual(byte[] name, V expected, BiPredicate<byte[], byte @Nullable []> change) {
        boolean isApplied = change.test(valueCodec.encode(expected), null);
        while (!isApplied && valueCodec.hasEquivalents()) {
            byte[] found = new FieldTarget(requests.withSerialReads(), name)
                    .readNow()
                    .map(TypedValue::bytes)
                    .orElse(null);
            if (found == null || !valueCodec.matches(found, expected)) {
                return false;
            }
            isApplied = change.test(found, found);
        }
        return isApplied;
    }

    @Override
    public long increment(F field, long delta) {
        return requests.number(Opcode.MAP_INCREMENT, fieldCodec.name(field), delta);
    }

    @Override
    public Optional<V> compute(F field, BiFunction<? super F, ? super @Nullable V, ? extends @Nullable V> function) {
        Objects.requireNonNull(function, "function");
        byte[] name = fieldCodec.encode(field);
        return requests.compute(name, stored -> {
            byte[] bytes = stored.map(TypedValue::bytes).orElse(null);
            // The function may modify its argument, which is the array itself with Codec.bytes().
            Optional<V> next = Optional.ofNullable(
                    function.apply(field, bytes == null ? null : valueCodec.decode(bytes.clone(), name)));
            return new ComputeQueue.Update<>(
                    next,
                    stored.isPresent() || next.isPresent(),
                    next.map(value -> TypedValue.string(valueCodec.encodeReplacement(value, bytes))));
        });
    }

    @Override
    public boolean expire(F field, Duration ttl) {
        return requests.number(Opcode.MAP_EXPIRE, fieldCodec.name(field), millis(ttl)) > 0;
    }

    @Override
    public boolean persist(F field) {
        return requests.number(Opcode.MAP_EXPIRE, fieldCodec.name(field), ClientRequest.TTL_NONE) > 0;
    }

    @Override
    public TtlResult ttl(F field) {
        return InternalView.ttlResult(requests.number(Opcode.MAP_TTL, fieldCodec.name(field)));
    }

    @Override
    public Optional<V> getAndRemove(F field) {
        return exchange(FieldCondition.PRESENT, ViewElement.named(fieldCodec.encode(field)));
    }

    @Override
    public boolean compareAndRemove(F field, V expected) {
        byte[] name = fieldCodec.encode(field);
        FieldTarget target = new FieldTarget(requests, name);
        return changeIfEqual(
                name,
                expected,
                (before, _) -> target.writeNow(Optional.of(TypedValue.string(before)), Optional.empty()));
    }

    @Override
    public boolean remove(F field) {
        return requests.number(Opcode.MAP_REMOVE, fieldCodec.name(field)) > 0;
    }

    @Override
    public long removeAll(Collection<? extends F> fields) {
        return requests.number(Opcode.MAP_REMOVE, fieldCodec.names(fields));
    }

    @Override
    public Iterator<Map.Entry<F, V>> iterator() {
        return requests.scan(Opcode.MAP_SCAN, this::decode);
    }

    @Override
    public ConcurrentMap<F, V> asMap() {
        return new MapAdapter<>(this);
    }

    @Override
    public MapView<F, V> withOptions(RequestOptions options) {
        return with(requests.withOptions(options));
    }

    @Override
    public MapView<F, V> with(ViewRequests other) {
        return new DefaultMapView<>(other, fieldCodec, valueCodec);
    }

    /** Changes a field if a condition is met, and returns the value that it had in either case. */
    private Optional<V> exchange(FieldCondition condition, ViewElement next) {
        Elements result = exchange(condition, List.of(next), ClientRequest.TTL_NONE);
        Supplier<Optional<V>> previous = () ->
                result.elements().stream().findFirst().map(found -> valueCodec.decode(found.value(), found.name()));
        return result.number() > 0 ? requests.afterChange(previous) : previous.get();
    }

    private Elements exchange(FieldCondition condition, List<ViewElement> elements, long wireTtl) {
        return requests.execute(Opcode.MAP_EXCHANGE, elements, ViewOperation.codeOf(condition), wireTtl);
    }

    private static long millis(Duration ttl) {
        return Durations.checkTtl("ttl", ttl).toMillis();
    }

    List<ViewElement> encode(Map<? extends F, ? extends V> entries) {
        return Objects.requireNonNull(entries, "entries").entrySet().stream()
                .map(entry -> encode(entry.getKey(), entry.getValue()))
                .toList();
    }

    private ViewElement encode(F field, V value) {
        byte[] name = fieldCodec.encode(field);
        return new ViewElement(name, valueCodec.encodeReplacement(value, requests.readInTransaction(name)), 0);
    }

    Map.Entry<F, V> decode(ViewElement element) {
        return Map.entry(fieldCodec.decode(element.name()), valueCodec.decode(element.value(), element.name()));
    }
}
