package io.murmur.client.internal.view;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.SetView;
import io.murmur.model.DataType;
import io.murmur.model.Key;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Combination;
import io.murmur.protocol.ViewOperation.Opcode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * One union, intersection or difference. A node computes it if it can. Otherwise this class builds it from operations on
 * single sets, within a transaction.
 */
final class SetAlgebra {
    private final DefaultSetView<?> view;
    private final ViewRequests own;
    private final Combination combination;
    private final List<ViewRequests> sources;

    /**
     * Checks the arguments.
     *
     * @param view the view whose method was called
     */
    SetAlgebra(DefaultSetView<?> view, Combination combination, List<? extends SetView<?>> sets) {
        this.view = view;
        this.own = view.requests();
        this.combination = combination;
        this.sources = Objects.requireNonNull(sets, "sources").stream()
                .map(this::requestsOf)
                .toList();
        checkArgument(!sources.isEmpty(), "at least one source is needed; use clear() to empty a set");
    }

    private ViewRequests requestsOf(SetView<?> set) {
        if (Objects.requireNonNull(set, "set") instanceof InternalView other && own.canJoin(other.requests())) {
            return other.requests();
        }
        throw new IllegalArgumentException("the sets must belong to one client; in a transaction, call this method"
                + " on a view that TransactionContext.view has returned");
    }

    /** Returns the members of the result. */
    List<ViewElement> read() {
        if (canRunOnNode()) {
            Elements result = own.execute(Opcode.SET_COMBINE, keys(), ViewOperation.codeOf(combination));
            if (result.number() != ViewOperation.TOO_LARGE) {
                return result.elements();
            }
        }
        return ViewRequests.atomically(view, this::members);
    }

    /** Replaces the view's set with the result. */
    void store() {
        if (canRunOnNode()) {
            own.execute(Opcode.SET_STORE, keys(), ViewOperation.codeOf(combination));
            return;
        }
        ViewRequests.atomically(view, target -> {
            List<ViewElement> members = members(target);
            target.execute(Opcode.COLLECTION_CLEAR, List.of(), ViewOperation.codeOf(DataType.SET));
            ViewRequests.split(members).forEach(part -> target.execute(Opcode.SET_ADD, part));
            return members;
        });
    }

    private boolean canRunOnNode() {
        return !own.isInTransaction()
                && sources.size() <= ViewOperation.MAX_ELEMENTS
                && sources.stream()
                        .allMatch(
                                source -> source.key().cache().equals(own.key().cache()));
    }

    private List<ViewElement> keys() {
        return sources.stream()
                .map(source -> ViewElement.named(source.key().bytes()))
                .toList();
    }

    /** Computes the result in the transaction of the given requests. */
    private List<ViewElement> members(ViewRequests transaction) {
        List<ViewRequests> sets =
                new ArrayList<>(sources.stream().map(transaction::join).toList());
        if (combination == Combination.INTERSECTION) {
            Map<Key, Long> sizes = new HashMap<>();
            sets.forEach(set -> sizes.put(set.key(), set.number(Opcode.SET_SIZE, List.of())));
            sets.sort(Comparator.comparing(set -> sizes.get(set.key())));
        }
        Set<ByteBuffer> members = scan(sets.get(0));
        for (ViewRequests other : sets.subList(1, sets.size())) {
            if (combination == Combination.UNION) {
                members.addAll(scan(other));
            } else if (combination == Combination.INTERSECTION) {
                members = select(other, members);
            } else {
                members.removeAll(select(other, members));
            }
        }
        return elementsOf(members);
    }

    private static Set<ByteBuffer> scan(ViewRequests set) {
        Set<ByteBuffer> members = new LinkedHashSet<>();
        set.scan(Opcode.SET_SCAN, ViewOperation.MAX_ELEMENTS, member -> ByteBuffer.wrap(member.name()))
                .forEachRemaining(members::add);
        return members;
    }

    private static Set<ByteBuffer> select(ViewRequests set, Set<ByteBuffer> candidates) {
        Set<ByteBuffer> members = new LinkedHashSet<>();
        for (List<ViewElement> part : ViewRequests.split(elementsOf(candidates))) {
            set.elements(Opcode.SET_SELECT, part).forEach(member -> members.add(ByteBuffer.wrap(member.name())));
        }
        return members;
    }

    @SuppressWarnings("ByteBufferBackingArray") // Each buffer wraps a whole array.
    private static List<ViewElement> elementsOf(Set<ByteBuffer> members) {
        return members.stream().map(member -> ViewElement.named(member.array())).toList();
    }
}
