package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.message.PeerReply.Link;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.CasCall.Applied;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Cells that some owners may have accepted, and not enough of them.
 *
 * <p>When a cell may have been accepted by some owners and not by enough, whether its operations take effect is up to whoever prepares next:
 * this shard itself, at once, with a greater ballot. What a majority holds then is a cell older than the one in doubt, which from then on
 * nobody will make anything of; or it is that one, or was made of it; or it was not. Owners know which cell was made of which
 * ({@link Link}), and where they do not any more, the outcome is unknown. Operations whose cell is out of the question are applied anew.
 */
final class CasDoubts {

    /** A cell, and the operations that it is the result of. */
    private record Doubt(Version version, List<Applied<?>> applied) {}

    /** What has become of the cells in doubt. */
    sealed interface Fate {
        /** Nothing, and nothing will. */
        record NotDone() implements Fate {}

        /** What the key holds was made of one of them. */
        record Done(List<Applied<?>> applied) implements Fate {}

        /** Nobody knows any more; these operations may have been done. */
        record Forgotten(Set<CasCall<?>> calls) implements Fate {}
    }

    /** The least version first. */
    private final List<Doubt> doubts = new ArrayList<>();

    boolean isEmpty() {
        return doubts.isEmpty();
    }

    void add(Version version, List<Applied<?>> applied) {
        doubts.add(new Doubt(version, applied));
    }

    void clear() {
        doubts.clear();
    }

    /** Returns the least version in doubt; null when nothing is. */
    @Nullable
    Version since() {
        return doubts.isEmpty() ? null : doubts.get(0).version();
    }

    /** Returns the operations that may have changed something. The others can be applied anew, whatever has become of the cell. */
    Set<CasCall<?>> calls() {
        Set<CasCall<?>> calls = new LinkedHashSet<>();
        doubts.forEach(doubt -> addChanging(doubt.applied(), calls));
        return calls;
    }

    static void addChanging(List<Applied<?>> all, Set<CasCall<?>> calls) {
        for (Applied<?> applied : all) {
            if (!(applied.step() instanceof ChangeFunction.Step.Keep<?>)) {
                calls.add(applied.call());
            }
        }
    }

    /** Goes back from what the key holds to what it was made of, to see whether a cell in doubt is among that. */
    Fate resolve(@Nullable Cell current, PromisedCopies promised) {
        Version least = since();
        Version at = current == null ? null : current.version();
        while (at != null && least != null && !least.isAfter(at)) {
            for (Doubt doubt : doubts) {
                if (doubt.version().equals(at)) {
                    return new Fate.Done(doubt.applied());
                }
            }
            Link link = promised.linkOf(at);
            if (link == null) {
                Set<CasCall<?>> doubtful = calls();
                clear();
                // Of those with a name owners have said themselves whether they are done.
                doubtful.removeIf(call -> call.origin() != null);
                return new Fate.Forgotten(doubtful);
            }
            at = link.basis();
        }
        return new Fate.NotDone();
    }
}
