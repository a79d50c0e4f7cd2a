package io.murmur.client.internal.view;

import io.murmur.client.RequestOptions;
import io.murmur.client.SetView;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;

/** Implements {@link SetView}. */
public record DefaultSetView<E>(ViewRequests requests, CheckedCodec<E> codec) implements SetView<E>, InternalView {
    @Override
    public long size() {
        return requests.number(Opcode.SET_SIZE, List.of());
    }

    @Override
    public boolean contains(E member) {
        return requests.number(Opcode.SET_CONTAINS, codec.name(member)) > 0;
    }

    @Override
    public boolean add(E member) {
        return requests.number(Opcode.SET_ADD, codec.name(member)) > 0;
    }

    @Override
    public long addAll(Collection<? extends E> members) {
        return requests.number(Opcode.SET_ADD, codec.names(members));
    }

    @Override
    public boolean remove(E member) {
        return requests.number(Opcode.SET_REMOVE, codec.name(member)) > 0;
    }

    @Override
    public long removeAll(Collection<? extends E> members) {
        return requests.number(Opcode.SET_REMOVE, codec.names(members));
    }

    @Override
    public Iterator<E> iterator() {
        return requests.scan(Opcode.SET_SCAN, member -> codec.decode(member.name()));
    }

    @Override
    public SetView<E> withOptions(RequestOptions options) {
        return with(requests.withOptions(options));
    }

    @Override
    public SetView<E> with(ViewRequests other) {
        return new DefaultSetView<>(other, codec);
    }
}
