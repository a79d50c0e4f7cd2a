package io.murmur.client.internal.view;

import io.murmur.protocol.ViewOperation.Opcode;
import java.util.Collection;
import java.util.Collections;

/** Implements {@link io.murmur.client.SetView#asSet}. */
final class SetAdapter<E> extends NameSet<E> {
    SetAdapter(DefaultSetView<E> view) {
        super(view, view.codec(), Opcode.SET_SCAN, Opcode.SET_CONTAINS, Opcode.SET_REMOVE);
    }

    @Override
    public boolean add(E member) {
        return addAll(Collections.singleton(member));
    }

    @Override
    public boolean addAll(Collection<? extends E> members) {
        return change(Opcode.SET_ADD, members);
    }
}
