package io.murmur.client.internal.view;

import io.murmur.client.RequestOptions;
import io.murmur.client.SetView;
import io.murmur.model.DataType;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Combination;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** Implements {@link SetView}. */
public record DefaultSetView<E>(ViewRequests requests, CheckedCodec<E> codec) implements SetView<E>, InternalView {
    @Override
    public DataType dataType() {
        return DataType.SET;
    }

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
    public Set<E> random(int count) {
        return setOf(requests.elements(Opcode.SET_RANDOM, List.of(), randomChoice(count))
                .map(this::decode)
                .toList());
    }

    @Override
    public Set<E> pollRandom(int count) {
        return setOf(requests.takeBatch(Opcode.SET_POP, Opcode.SET_ADD, this::decode, randomChoice(count)));
    }

    private static long[] randomChoice(int count) {
        return new long[] {
            ViewRequests.checkCount(count, ViewOperation.MAX_ELEMENTS),
            ThreadLocalRandom.current().nextLong()
        };
    }

    @Override
    public Set<E> union(List<? extends SetView<E>> others) {
        return combine(Combination.UNION, others);
    }

    @Override
    public Set<E> intersection(List<? extends SetView<E>> others) {
        return combine(Combination.INTERSECTION, others);
    }

    @Override
    public Set<E> difference(List<? extends SetView<E>> others) {
        return combine(Combination.DIFFERENCE, others);
    }

    @Override
    public void storeUnion(List<? extends SetView<E>> sources) {
        new SetAlgebra(this, Combination.UNION, sources).store();
    }

    @Override
    public void storeIntersection(List<? extends SetView<E>> sources) {
        new SetAlgebra(this, Combination.INTERSECTION, sources).store();
    }

    @Override
    public void storeDifference(List<? extends SetView<E>> sources) {
        new SetAlgebra(this, Combination.DIFFERENCE, sources).store();
    }

    private Set<E> combine(Combination combination, List<? extends SetView<E>> others) {
        List<SetView<E>> all = new ArrayList<>(Objects.requireNonNull(others, "others"));
        all.add(0, this);
        return setOf(new SetAlgebra(this, combination, all)
                .read().stream().map(this::decode).toList());
    }

    @Override
    public Set<E> asSet() {
        return new SetAdapter<>(this);
    }

    @Override
    public Iterator<E> iterator() {
        return requests.scan(Opcode.SET_SCAN, this::decode);
    }

    @Override
    public SetView<E> withOptions(RequestOptions options) {
        return with(requests.withOptions(options));
    }

    @Override
    public SetView<E> with(ViewRequests other) {
        return new DefaultSetView<>(other, codec);
    }

    private E decode(ViewElement member) {
        return codec.decode(member.name());
    }

    private static <E> Set<E> setOf(List<E> members) {
        return Collections.unmodifiableSet(new LinkedHashSet<>(members));
    }
}
