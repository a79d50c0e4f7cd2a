package io.murmur.quorum.paxos;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerReply.Link;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Copies of a key as owners have told of them when they promised a ballot, and what those were made of. Sets of owners are bits by their place. */
final class PromisedCopies {

    private final @Nullable Cell[] held;
    private final List<PeerReply.Promised> promises = new ArrayList<>();
    private int settled;

    /** @param size how many owners there are */
    PromisedCopies(int size) {
        this.held = new Cell[size];
    }

    void add(int place, PeerReply.Promised promise) {
        held[place] = promise.cell();
        settled |= promise.settled() ? 1 << place : 0;
        promises.add(promise);
    }

    /** Returns the greatest cell that any owner holds; null when none holds one. */
    @Nullable
    Cell greatest() {
        Cell greatest = null;
        for (Cell cell : held) {
            greatest = Cell.merge(greatest, cell);
        }
        return greatest;
    }

    /** Returns the owners whose copy no operation of a greater ballot can miss. */
    int settled() {
        return settled;
    }

    /** Returns the owners that hold just this, or nothing for null; those that have said nothing are among the latter. */
    int holdersOf(@Nullable Cell current) {
        int holders = 0;
        for (int place = 0; place < held.length; place++) {
            Cell cell = held[place];
            boolean isSame = current == null ? cell == null : cell != null && Cell.compare(cell, current) == 0;
            holders |= isSame ? 1 << place : 0;
        }
        return holders;
    }

    /** Returns what a cell was made of; null when no owner knows. */
    @Nullable
    Link linkOf(Version version) {
        for (PeerReply.Promised promised : promises) {
            for (Link link : promised.links()) {
                if (link.version().equals(version)) {
                    return link;
                }
            }
        }
        return null;
    }

    /** Returns what an operation has answered that what the key holds is a result of; null when no owner knows of it. */
    PeerReply.@Nullable Done doneIn(Cell current, Version name) {
        for (PeerReply.Promised promised : promises) {
            if (holds(promised, current)) {
                for (PeerReply.Done done : promised.done()) {
                    if (done.name().equals(name)) {
                        return done;
                    }
                }
            }
        }
        return null;
    }

    /** Returns whether an owner knows of an operation, whatever has become of it. */
    boolean isMentioned(Version name) {
        return promises.stream()
                .anyMatch(promised -> promised.forgotten().contains(name)
                        || promised.done().stream().anyMatch(done -> done.name().equals(name)));
    }

    /** Returns whether the promises prove that an operation has not taken effect, neither in {@code current} nor in a cell that a plain write replaced. */
    boolean isKnownNotIn(Cell current, Version name) {
        return promises.stream()
                .anyMatch(promised -> holds(promised, current)
                        && (!promised.forgotten().contains(name)
                                || isNotAppliedBelow(promised.history().lastPlainWrite(), name))
                        && promised.done().stream()
                                .noneMatch(done -> done.name().equals(name)));
    }

    /** Needs evidence from the whole majority, because just one of its replicas may have received the operation's result. */
    private boolean isNotAppliedBelow(@Nullable Version plainWrite, Version name) {
        return plainWrite != null
                && promises.stream()
                        .allMatch(promised -> promised.history().notApplied().stream()
                                .anyMatch(evidence ->
                                        evidence.name().equals(name) && !plainWrite.isAfter(evidence.below())));
    }

    private static boolean holds(PeerReply.Promised promised, Cell current) {
        return promised.cell() != null && Cell.compare(promised.cell(), current) == 0;
    }
}
