package io.murmur.client.internal.view;

import io.murmur.client.IndexRange;
import io.murmur.client.RequestOptions;
import io.murmur.client.ScoredMember;
import io.murmur.client.SortedSetView;
import io.murmur.client.internal.options.DefaultIndexRange;
import io.murmur.model.DataType;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation.Opcode;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;

/** Implements {@link SortedSetView}. */
public record DefaultSortedSetView<E>(ViewRequests requests, CheckedCodec<E> codec)
        implements SortedSetView<E>, InternalView {
    private record Scored<E>(E member, double score) implements ScoredMember<E> {}

    @Override
    public DataType dataType() {
        return DataType.SORTED_SET;
    }

    @Override
    public long size() {
        return requests.number(Opcode.SORTED_SET_SIZE, List.of());
    }

    @Override
    public OptionalDouble score(E member) {
        return requests.elements(Opcode.SORTED_SET_SCORE, codec.name(member))
                .mapToDouble(ViewElement::score)
                .findFirst();
    }

    @Override
    public OptionalLong rank(E member) {
        return readRank(Opcode.SORTED_SET_RANK, member);
    }

    @Override
    public OptionalLong reverseRank(E member) {
        return readRank(Opcode.SORTED_SET_REVERSE_RANK, member);
    }

    @Override
    public List<ScoredMember<E>> range(IndexRange ranks) {
        return ranked().read(ranks);
    }

    @Override
    public List<ScoredMember<E>> reverseRange(IndexRange ranks) {
        return ranked().reversed().read(ranks);
    }

    @Override
    public Iterable<ScoredMember<E>> rangeByScore(double min, double max) {
        BatchIterator.Batches batches = (previous, count) -> requests.execute(
                Opcode.SORTED_SET_SCAN,
                previous == null
                        ? List.of()
                        : List.of(previous.elements().get(previous.elements().size() - 1)),
                count,
                Double.doubleToLongBits(min),
                Double.doubleToLongBits(max));
        return () -> new BatchIterator<>(batches, this::decode);
    }

    @Override
    public long count(double min, double max) {
        return requests.number(
                Opcode.SORTED_SET_COUNT, List.of(), Double.doubleToLongBits(min), Double.doubleToLongBits(max));
    }

    @Override
    public boolean add(E member, double score) {
        return requests.number(Opcode.SORTED_SET_ADD, List.of(encode(member, score))) > 0;
    }

    @Override
    public long addAll(Map<? extends E, Double> scores) {
        return requests.number(
                Opcode.SORTED_SET_ADD,
                Objects.requireNonNull(scores, "scores").entrySet().stream()
                        .map(entry -> encode(entry.getKey(), entry.getValue()))
                        .toList());
    }

    @Override
    public double increment(E member, double delta) {
        return Double.longBitsToDouble(requests.number(Opcode.SORTED_SET_INCREMENT, List.of(encode(member, delta))));
    }

    @Override
    public boolean remove(E member) {
        return requests.number(Opcode.SORTED_SET_REMOVE, codec.name(member)) > 0;
    }

    @Override
    public long removeAll(Collection<? extends E> members) {
        return requests.number(Opcode.SORTED_SET_REMOVE, codec.names(members));
    }

    @Override
    public long removeRange(IndexRange ranks) {
        return requests.number(
                Opcode.SORTED_SET_REMOVE_RANGE,
                List.of(),
                DefaultIndexRange.of(ranks).parameters());
    }

    @Override
    public long removeRangeByScore(double min, double max) {
        return requests.number(
                Opcode.SORTED_SET_REMOVE_BY_SCORE,
                List.of(),
                Double.doubleToLongBits(min),
                Double.doubleToLongBits(max));
    }

    @Override
    public Optional<ScoredMember<E>> pollFirst() {
        return requests.take(Opcode.SORTED_SET_POP_MIN, this::decode);
    }

    @Override
    public Optional<ScoredMember<E>> pollLast() {
        return requests.take(Opcode.SORTED_SET_POP_MAX, this::decode);
    }

    @Override
    public Iterator<ScoredMember<E>> iterator() {
        return rangeByScore(Double.NEGATIVE_INFINITY, Double.POSITIVE_INFINITY).iterator();
    }

    @Override
    public SortedSetView<E> withOptions(RequestOptions options) {
        return with(requests.withOptions(options));
    }

    @Override
    public SortedSetView<E> with(ViewRequests other) {
        return new DefaultSortedSetView<>(other, codec);
    }

    private OptionalLong readRank(Opcode type, E member) {
        long rank = requests.number(type, codec.name(member));
        return rank < 0 ? OptionalLong.empty() : OptionalLong.of(rank);
    }

    private IndexedElements<ScoredMember<E>> ranked() {
        return new IndexedElements<>(requests, Opcode.SORTED_SET_RANGE, Opcode.SORTED_SET_REVERSE_RANGE, this::decode);
    }

    private ViewElement encode(E member, double score) {
        return ViewElement.scored(codec.encode(member), score);
    }

    private ScoredMember<E> decode(ViewElement element) {
        return new Scored<>(codec.decode(element.name()), element.score());
    }
}
