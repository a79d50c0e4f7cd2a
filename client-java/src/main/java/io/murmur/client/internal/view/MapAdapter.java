package io.murmur.client.internal.view;

import io.murmur.protocol.ViewOperation.Opcode;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements {@link io.murmur.client.MapView#asMap}. */
final class MapAdapter<F, V> extends AbstractMap<F, V> implements ConcurrentMap<F, V> {
    private final DefaultMapView<F, V> view;

    MapAdapter(DefaultMapView<F, V> view) {
        this.view = view;
    }

    @Override
    public boolean containsKey(@Nullable Object field) {
        return view.fieldCodec().cast(field).map(view::contains).orElse(false);
    }

    @Override
    public @Nullable V get(@Nullable Object field) {
        return view.fieldCodec().cast(field).flatMap(view::get).orElse(null);
    }

    @Override
    public @Nullable V put(F field, V value) {
        return view.getAndPut(field, value).orElse(null);
    }

    @Override
    public void putAll(Map<? extends F, ? extends V> entries) {
        ViewRequests.split(view.encode(entries)).forEach(part -> view.requests().execute(Opcode.MAP_PUT, part));
    }

    @Override
    public @Nullable V putIfAbsent(F field, V value) {
        return view.getOrPut(field, value).orElse(null);
    }

    @Override
    public @Nullable V replace(F field, V value) {
        return view.replace(field, value).orElse(null);
    }

    @Override
    public boolean replace(F field, V expected, V value) {
        Objects.requireNonNull(value, "value");
        return view.fieldCodec().cast(field).isPresent()
                && view.valueCodec().cast(expected).isPresent()
                && view.compareAndSet(field, expected, value);
    }

    @Override
    public void replaceAll(BiFunction<? super F, ? super V, ? extends V> function) {
        Objects.requireNonNull(function, "function");
        for (F field : keySet()) {
            computeIfPresent(field, (ignored, value) -> Objects.requireNonNull(function.apply(field, value), "value"));
        }
    }

    @Override
    public @Nullable V compute(F field, BiFunction<? super F, ? super @Nullable V, ? extends @Nullable V> function) {
        return view.compute(field, function).orElse(null);
    }

    @Override
    public @Nullable V computeIfPresent(F field, BiFunction<? super F, ? super V, ? extends @Nullable V> function) {
        Objects.requireNonNull(function, "function");
        return compute(field, (ignored, value) -> value == null ? null : function.apply(field, value));
    }

    @Override
    public @Nullable V merge(F field, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function) {
        return view.merge(field, value, function).orElse(null);
    }

    @Override
    public @Nullable V remove(@Nullable Object field) {
        return view.fieldCodec().cast(field).flatMap(view::getAndRemove).orElse(null);
    }

    @Override
    public boolean remove(@Nullable Object field, @Nullable Object expected) {
        return view.fieldCodec()
                .cast(field)
                .flatMap(name -> view.valueCodec().cast(expected).filter(value -> view.compareAndRemove(name, value)))
                .isPresent();
    }

    @Override
    public Set<F> keySet() {
        return new NameSet<>(view, view.fieldCodec(), Opcode.MAP_SCAN, Opcode.MAP_CONTAINS, Opcode.MAP_REMOVE);
    }

    @Override
    public Collection<V> values() {
        Collection<V> values = super.values();
        return new AbstractCollection<>() {
            @Override
            public Iterator<V> iterator() {
                return values.iterator();
            }

            @Override
            public Spliterator<V> spliterator() {
                return RemoteSet.unsized(iterator(), 0);
            }

            @Override
            public int size() {
                return values.size();
            }

            @Override
            public void clear() {
                view.clear();
            }
        };
    }

    @Override
    public Set<Entry<F, V>> entrySet() {
        return new RemoteSet<>(view) {
            @Override
            Iterator<Entry<F, V>> scan() {
                return view.requests().scan(Opcode.MAP_SCAN, field -> new WriteThroughEntry(view.decode(field)));
            }

            @Override
            void removeScanned(Entry<F, V> entry) {
                view.remove(entry.getKey());
            }

            @Override
            public boolean contains(@Nullable Object candidate) {
                return candidate instanceof Entry<?, ?> entry
                        && entry.getValue() != null
                        && entry.getValue().equals(get(entry.getKey()));
            }

            @Override
            public boolean remove(@Nullable Object candidate) {
                return candidate instanceof Entry<?, ?> entry
                        && MapAdapter.this.remove(entry.getKey(), entry.getValue());
            }

            // Keeps an entry whose value has changed since the filter has seen it.
            @Override
            public boolean removeIf(Predicate<? super Entry<F, V>> filter) {
                boolean hasRemoved = false;
                for (Entry<F, V> entry : this) {
                    hasRemoved |= filter.test(entry) && remove(entry);
                }
                return hasRemoved;
            }
        };
    }

    /** An entry of an iterator, whose {@code setValue} also changes the map. */
    @SuppressWarnings("serial")
    private final class WriteThroughEntry extends SimpleEntry<F, V> {
        WriteThroughEntry(Entry<F, V> entry) {
            super(entry);
        }

        @Override
        public V setValue(V value) {
            view.put(getKey(), value);
            return super.setValue(value);
        }
    }
}
