package io.murmur.client.internal.view;

import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements {@link io.murmur.client.SetView#asSet}. */
final class SetAdapter<E> extends RemoteSet<E> {
    private final DefaultSetView<E> view;

    SetAdapter(DefaultSetView<E> view) {
        super(view);
        this.view = view;
    }

    @Override
    Iterator<E> scan() {
        return view.iterator();
    }

    @Override
    public boolean contains(@Nullable Object member) {
        return view.codec().cast(member).map(view::contains).orElse(false);
    }

    @Override
    public boolean add(E member) {
        return view.add(member);
    }

    @Override
    public boolean addAll(Collection<? extends E> members) {
        return change(Opcode.SET_ADD, members);
    }

    @Override
    public boolean remove(@Nullable Object member) {
        return view.codec().cast(member).map(view::remove).orElse(false);
    }

    @Override
    public boolean removeAll(Collection<?> members) {
        return change(
                Opcode.SET_REMOVE,
                members.stream()
                        .flatMap(member -> view.codec().cast(member).stream())
                        .toList());
    }

    @Override
    public boolean retainAll(Collection<?> members) {
        Objects.requireNonNull(members, "members");
        return removeIf(member -> !members.contains(member));
    }

    @Override
    public boolean removeIf(Predicate<? super E> filter) {
        return change(Opcode.SET_REMOVE, stream().filter(filter).toList());
    }

    private boolean change(Opcode type, Collection<? extends E> members) {
        long changed = 0;
        for (List<ViewElement> part : ViewRequests.split(view.codec().names(members))) {
            changed += view.requests().number(type, part);
        }
        return changed > 0;
    }
}
