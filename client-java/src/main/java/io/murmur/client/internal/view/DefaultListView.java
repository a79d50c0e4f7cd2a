package io.murmur.client.internal.view;

import io.murmur.client.IndexRange;
import io.murmur.client.ListView;
import io.murmur.client.RequestOptions;
import io.murmur.client.internal.options.DefaultIndexRange;
import io.murmur.model.DataType;
import io.murmur.model.NameFormat;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.BlockingDeque;

/** Implements {@link ListView}. */
public record DefaultListView<E>(ViewRequests requests, CheckedCodec<E> codec) implements ListView<E>, InternalView {
    @Override
    public DataType dataType() {
        return DataType.LIST;
    }

    @Override
    public long size() {
        return requests.number(Opcode.LIST_SIZE, List.of());
    }

    @Override
    public Optional<E> get(long index) {
        return index < 0
                ? Optional.empty()
                : read(index, 1).stream().findFirst().map(this::decode);
    }

    List<ViewElement> read(long index, int count) {
        return requests.execute(Opcode.LIST_RANGE, List.of(), count, index).elements();
    }

    @Override
    public List<E> range(IndexRange indexes) {
        return indexed().read(indexes);
    }

    @Override
    public OptionalLong indexOf(E element) {
        return indexOf(element, false);
    }

    @Override
    public OptionalLong lastIndexOf(E element) {
        return indexOf(element, true);
    }

    private OptionalLong indexOf(E element, boolean isFromEnd) {
        long index = requests.number(Opcode.LIST_INDEX_OF, codec.name(element), isFromEnd ? 1 : 0);
        return index == ViewOperation.NO_INDEX ? OptionalLong.empty() : OptionalLong.of(index);
    }

    @Override
    public long addFirst(E element) {
        return requests.number(Opcode.LIST_ADD_FIRST, codec.name(element));
    }

    @Override
    public long addLast(E element) {
        return requests.number(Opcode.LIST_ADD_LAST, codec.name(element));
    }

    @Override
    public long addAll(Collection<? extends E> elements) {
        return requests.number(Opcode.LIST_ADD_LAST, codec.names(elements));
    }

    /** Appends any number of elements in several requests, and returns whether there were any. */
    boolean addAllInParts(Collection<? extends E> elements) {
        List<List<ViewElement>> parts = ViewRequests.split(codec.names(elements));
        parts.forEach(part -> requests.execute(Opcode.LIST_ADD_LAST, part));
        return !parts.isEmpty();
    }

    @Override
    public long add(long index, E element) {
        return executeAt(Opcode.LIST_INSERT, index, codec.name(element)).number();
    }

    @Override
    public E set(long index, E element) {
        return previous(executeAt(Opcode.LIST_SET, index, codec.name(element)));
    }

    @Override
    public E removeAt(long index) {
        return previous(executeAt(Opcode.LIST_REMOVE_AT, index, List.of()));
    }

    /** Runs an operation whose parameter is an index, which must be within the list. */
    Elements executeAt(Opcode type, long index, List<ViewElement> elements) {
        Elements result = requests.execute(type, elements, index);
        if (result.number() == ViewOperation.NO_INDEX) {
            throw outOfBounds(index);
        }
        return result;
    }

    IndexOutOfBoundsException outOfBounds(long index) {
        return new IndexOutOfBoundsException(
                "index " + index + " is outside the list at " + NameFormat.of(requests.key()));
    }

    private E previous(Elements result) {
        return requests.afterChange(() -> decode(result.elements().get(0)));
    }

    @Override
    public boolean removeFirstOccurrence(E element) {
        return remove(element, 1, false) > 0;
    }

    @Override
    public boolean removeLastOccurrence(E element) {
        return remove(element, 1, true) > 0;
    }

    @Override
    public long removeAllOccurrences(E element) {
        return remove(element, Long.MAX_VALUE, false);
    }

    private long remove(E element, long limit, boolean isFromEnd) {
        return requests.number(Opcode.LIST_REMOVE, codec.name(element), limit, isFromEnd ? 1 : 0);
    }

    @Override
    public long removeRange(IndexRange indexes) {
        return requests.number(
                Opcode.LIST_REMOVE_RANGE,
                List.of(),
                DefaultIndexRange.of(indexes).parameters());
    }

    @Override
    public long trim(IndexRange kept) {
        return requests.number(
                Opcode.LIST_TRIM, List.of(), DefaultIndexRange.of(kept).parameters());
    }

    @Override
    public Optional<E> pollFirst() {
        return requests.take(Opcode.LIST_POP_FIRST, this::decode, 1);
    }

    @Override
    public Optional<E> pollLast() {
        return requests.take(Opcode.LIST_POP_LAST, this::decode, 1);
    }

    @Override
    public List<E> pollFirst(int count) {
        return requests.takeBatch(
                Opcode.LIST_POP_FIRST,
                Opcode.LIST_ADD_FIRST,
                this::decode,
                ViewRequests.checkCount(count, ViewOperation.MAX_ELEMENTS));
    }

    @Override
    public Optional<E> pollFirst(Duration maxWait) throws InterruptedException {
        return poll(Opcode.LIST_POP_FIRST, maxWait);
    }

    @Override
    public Optional<E> pollLast(Duration maxWait) throws InterruptedException {
        return poll(Opcode.LIST_POP_LAST, maxWait);
    }

    private Optional<E> poll(Opcode pop, Duration maxWait) throws InterruptedException {
        return requests
                .poll(() -> requests.take(pop, this::decode, 1).stream().toList(), maxWait, Opcode.LIST_AWAIT)
                .stream()
                .findFirst();
    }

    @Override
    public Iterator<E> iterator() {
        return indexed().iterator();
    }

    @Override
    public List<E> asList() {
        return new ListAdapter<>(this);
    }

    @Override
    public BlockingDeque<E> asDeque() {
        return new DequeAdapter<>(this);
    }

    @Override
    public ListView<E> withOptions(RequestOptions options) {
        return with(requests.withOptions(options));
    }

    @Override
    public ListView<E> with(ViewRequests other) {
        return new DefaultListView<>(other, codec);
    }

    private IndexedElements<E> indexed() {
        return new IndexedElements<>(requests, Opcode.LIST_RANGE, Opcode.LIST_REVERSE_RANGE, this::decode);
    }

    E decode(ViewElement element) {
        return codec.decode(element.name());
    }
}
