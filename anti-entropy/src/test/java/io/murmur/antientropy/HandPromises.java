package io.murmur.antientropy;

import io.murmur.cluster.Promises;
import io.murmur.model.Key;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** What a replica has promised, as its sync is to believe; and what that has made of it. */
final class HandPromises implements Promises {

    /** A floor that was raised. */
    record Floor(int firstSlot, int lastSlot, long timestamp) {}

    final List<Floor> floors = new ArrayList<>();
    final List<Key> writing = new ArrayList<>();
    long timestamp;
    /** How often a floor cannot be made durable. */
    int failures;

    @Override
    public long timestamp() {
        return timestamp;
    }

    @Override
    public void raiseFloor(int firstSlot, int lastSlot, long to, Consumer<Boolean> then) {
        if (failures > 0) {
            failures--;
            then.accept(false);
        } else {
            floors.add(new Floor(firstSlot, lastSlot, to));
            then.accept(true);
        }
    }

    @Override
    public void writing(Key key, Version version) {
        writing.add(key);
    }
}
