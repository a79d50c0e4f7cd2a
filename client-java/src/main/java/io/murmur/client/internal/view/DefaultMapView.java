package io.murmur.client.internal.view;

import io.murmur.client.MapView;
import io.murmur.client.RequestOptions;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Implements {@link MapView}. */
public record DefaultMapView<F, V>(ViewRequests requests, CheckedCodec<F> fieldCodec, CheckedCodec<V> valueCodec)
        implements MapView<F, V>, InternalView {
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
    public long putAll(Map<? extends F, ? extends V> entries) {
        return requests.number(
                Opcode.MAP_PUT,
                Objects.requireNonNull(entries, "entries").entrySet().stream()
                        .map(entry -> encode(entry.getKey(), entry.getValue()))
                        .toList());
    }

    @Override
    public boolean putIfAbsent(F field, V value) {
        return requests.number(Opcode.MAP_PUT_IF_ABSENT, List.of(encode(field, value))) > 0;
    }

    @Override
    public boolean compareAndSet(F field, V expected, V value) {
        return requests.number(Opcode.MAP_COMPARE_AND_SET, List.of(encode(field, expected), encode(field, value))) > 0;
    }

    @Override
    public long increment(F field, long delta) {
        return requests.number(Opcode.MAP_INCREMENT, fieldCodec.name(field), delta);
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
    public MapView<F, V> withOptions(RequestOptions options) {
        return with(requests.withOptions(options));
    }

    @Override
    public MapView<F, V> with(ViewRequests other) {
        return new DefaultMapView<>(other, fieldCodec, valueCodec);
    }

    private ViewElement encode(F field, V value) {
        return new ViewElement(fieldCodec.encode(field), valueCodec.encode(value), 0);
    }

    private Map.Entry<F, V> decode(ViewElement element) {
        return Map.entry(fieldCodec.decode(element.name()), valueCodec.decode(element.value(), element.name()));
    }
}
