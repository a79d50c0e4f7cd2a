package io.murmur.simulation;

import io.murmur.model.CacheBudget;
import java.time.Duration;

/**
 * Settings that a scenario may ask of the processes it runs.
 *
 * @param looseShare of the writes, in every other run: at level ANY or sloppy, for processes that keep hints
 * @param settling how long after all faults have ended and all nodes have returned everything is read: hints must have been handed over by
 *     then
 * @param purgeAfter how old the dead must be, at least, when processes forget them
 * @param isSentAgain whether clients that hear nothing send the same call again by way of other nodes, for processes by which it takes effect
 *     once all the same
 * @param areCachesCleared whether clients clear whole caches
 * @param eviction which values processes may drop by themselves: then a read may find nothing, but never an older value
 * @param areReadsKept whether clients keep what they have read, for processes that tell them when it has changed
 * @param areChangesFollowed whether clients follow all changes, for processes that answer {@link io.murmur.protocol.ClientRequest.GetChanges}
 */
public record ScenarioSettings(
        double looseShare,
        Duration settling,
        Duration purgeAfter,
        boolean isSentAgain,
        boolean areCachesCleared,
        CacheBudget.Eviction eviction,
        boolean areReadsKept,
        boolean areChangesFollowed) {

    /** For processes that keep no hints, forget nothing within a run, do twice what they are asked twice, and clear and evict nothing. */
    public static final ScenarioSettings DEFAULT = new ScenarioSettings(
            0, Duration.ofSeconds(3), Duration.ofHours(1), false, false, CacheBudget.Eviction.NONE, false, false);

    boolean areValuesEvicted() {
        return eviction != CacheBudget.Eviction.NONE;
    }
}
