package io.murmur.quorum.paxos;

import io.murmur.cluster.Storage;
import io.murmur.model.Key;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Key that a change of several keys may have taken, as one sees it who waits to change this one alone. */
final class TakenKey {

    /** So often in a row the own copy is believed that the key is taken: it may have missed that the key has been given back. */
    private static final int MOST_LOOKS = 16;

    private final Storage storage;
    private final BiConsumer<Key, GroupLock> settleLock;
    private final Key key;
    private int looks;
    private @Nullable GroupLock lock;

    TakenKey(Storage storage, BiConsumer<Key, GroupLock> settleLock, Key key) {
        this.storage = storage;
        this.settleLock = settleLock;
        this.key = key;
    }

    /** It is found to be taken. */
    void by(GroupLock found) {
        lock = found;
        settleLock.accept(key, found);
    }

    /** Whether an operation need not wait any longer: it is a step of the change that has taken the key. */
    boolean isFreeTo(CasCall<?> call) {
        return lock != null && call.passes(lock);
    }

    /** Nobody knows whether it is taken still. */
    void forget() {
        lock = null;
    }

    /** Whether the own copy says that it is taken, and all that wait have to. To ask other owners would only be in the way of whoever has taken it. */
    boolean isSeenHere(ReplicaPlan placement, CasQueue waiting) {
        Storage.ReadOutcome.Found here = placement.self() < 0 || looks == MOST_LOOKS ? null : storage.readAtOnce(key);
        GroupLock held = here == null ? null : GroupLock.of(here.cell());
        if (held == null || waiting.isAnyPassing(held)) {
            looks = 0;
            return false;
        }
        looks++;
        by(held);
        return true;
    }
}
