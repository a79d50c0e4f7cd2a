package io.murmur.client.internal.view;

import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The fields of a map or the members of a set. Bulk removals send their elements in batches. Thread-safe. */
class NameSet<E> extends RemoteSet<E> {
    private final ViewRequests requests;
    private final CheckedCodec<E> codec;
    private final Opcode scan;
    private final Opcode contains;
    private final Opcode remove;

    NameSet(InternalView view, CheckedCodec<E> codec, Opcode scan, Opcode contains, Opcode remove) {
        super(view);
        this.requests = view.requests();
        this.codec = codec;
        this.scan = scan;
        this.contains = contains;
        this.remove = remove;
    }

    @Override
    Iterator<E> scan() {
        return requests.scan(scan, element -> codec.decode(element.name()));
    }

    @Override
    public boolean contains(@Nullable Object name) {
        return codec.cast(name)
                .filter(found -> requests.number(contains, codec.name(found)) > 0)
                .isPresent();
    }

    @Override
    public boolean remove(@Nullable Object name) {
        return change(remove, codec.cast(name).stream().toList());
    }

    @Override
    public boolean removeAll(Collection<?> names) {
        return change(
                remove,
                names.stream().flatMap(name -> codec.cast(name).stream()).toList());
    }

    @Override
    public boolean retainAll(Collection<?> names) {
        Objects.requireNonNull(names, "names");
        return removeIf(name -> !names.contains(name));
    }

    @Override
    public boolean removeIf(Predicate<? super E> filter) {
        return change(remove, stream().filter(filter).toList());
    }

    /** Sends any number of elements in several requests, and returns whether the collection has changed. */
    final boolean change(Opcode type, Collection<? extends E> names) {
        long changed = 0;
        for (List<ViewElement> part : ViewRequests.split(codec.names(names))) {
            changed += requests.number(type, part);
        }
        return changed > 0;
    }
}
