package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.Storage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/** Fake Paxos promises that return a configurable timestamp and record all calls. */
final class FakePromises implements PaxosPromises {

    /** A recorded request to raise the promise floor. */
    record Floor(int firstSlot, int lastSlot, long timestamp) {}

    final List<Floor> floors = new ArrayList<>();
    final List<Key> writing = new ArrayList<>();
    final List<Key> written = new ArrayList<>();
    final List<Runnable> afterVotes = new ArrayList<>();
    /** The slot of a vote without an outcome, or -1. */
    int openVoteSlot = -1;
    /** The slot of an implicit commit that a recovery may still need, or -1. */
    int rememberedVoteSlot = -1;

    long timestamp;
    /** Number of upcoming attempts to raise the floor that will fail. */
    int failures;

    @Override
    public long timestamp() {
        return timestamp;
    }

    @Override
    public void raiseFloor(int firstSlot, int lastSlot, long to, Consumer<Boolean> callback) {
        if (failures > 0) {
            failures--;
            callback.accept(false);
        } else {
            floors.add(new Floor(firstSlot, lastSlot, to));
            callback.accept(true);
        }
    }

    @Override
    public void fence(String cache, long upTo, Consumer<Boolean> callback) {
        callback.accept(true);
    }

    @Override
    public void afterOpenVotes(IntPredicate slots, Runnable task) {
        afterVote(openVoteSlot, slots, task);
    }

    @Override
    public void afterAllVotes(IntPredicate slots, Runnable task) {
        afterVote(Math.max(openVoteSlot, rememberedVoteSlot), slots, task);
    }

    private void afterVote(int slot, IntPredicate slots, Runnable task) {
        if (slot >= 0 && slots.test(slot)) {
            afterVotes.add(task);
        } else {
            task.run();
        }
    }

    @Override
    public void afterLeasesOfOlderRings(Runnable task) {
        task.run();
    }

    @Override
    public void afterLeasesOn(Key key, Cell cell, Runnable write) {
        write.run();
    }

    @Override
    public Cell beforeWrite(Key key, Cell cell) {
        writing.add(key);
        return cell;
    }

    @Override
    public void afterWrite(Key key, Cell cell, Storage.WriteOutcome outcome) {
        written.add(key);
    }
}
