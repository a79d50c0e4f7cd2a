package io.murmur.model.ring;

import io.murmur.model.CacheSettings;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Pure functions that apply a {@link CacheChange} to a ring. {@link RingSteps} does the same for membership changes.
 *
 * <p>Dropping a cache takes two steps. It is first closed, so that replicas reject writes and a clear removes
 * everything. Only then is its name released, so a new cache with the same name starts empty.
 */
public final class CacheSteps {

    /** Maximum number of caches in a cluster. */
    public static final int MAX_CACHES = 1000;

    private CacheSteps() {}

    /**
     * Returns the next ring, with the change applied.
     *
     * @throws RingSteps.Refused if the change is invalid for this ring
     */
    public static Ring change(Ring ring, CacheChange change) throws RingSteps.Refused {
        String name = change.cache();
        SortedMap<String, CacheSettings> caches = new TreeMap<>(ring.caches());
        SortedSet<String> closed = new TreeSet<>(ring.closed());
        CacheSettings previous = caches.get(name);
        if (closed.contains(name) && !(change instanceof CacheChange.Drop)) {
            throw new RingSteps.Refused(
                    "cache '" + name + "' is being dropped; if the drop was interrupted, run it again");
        }
        if (change instanceof CacheChange.Create create) {
            if (previous != null || Caches.isInternal(name)) {
                throw new RingSteps.Refused("cache '" + name + "' already exists");
            }
            if (caches.size() >= MAX_CACHES) {
                throw new RingSteps.Refused("the limit of " + MAX_CACHES + " caches is reached; drop one first");
            }
            ReplicationSteps.checkCacheFactor(ring, name, create.settings().replicas());
            caches.put(name, create.settings());
        } else if (change instanceof CacheChange.Alter alter) {
            CacheSettings existing = requireExisting(previous, name);
            if (!existing.equals(alter.expected())) {
                throw new RingSteps.Refused("cache '" + name + "' was changed concurrently; try again", true);
            }
            if (existing.replicas() != alter.settings().replicas()) {
                throw new RingSteps.Refused("cache '" + name + "' has " + existing.replicas()
                        + " replicas; change that number with 'murmur ring replicas'");
            }
            caches.put(name, alter.settings());
        } else if (change instanceof CacheChange.Close) {
            requireExisting(previous, name);
            RingChange.SetReplicas inProgress = ring.replicationChange();
            if (inProgress != null && name.equals(inProgress.cache())) {
                throw new RingSteps.Refused(RingSteps.describe(ring, inProgress)
                        + "; wait for that to finish, or cancel it with 'ring abort'");
            }
            closed.add(name);
        } else if (change instanceof CacheChange.Drop) {
            requireExisting(previous, name);
            if (!closed.remove(name)) {
                throw new RingSteps.Refused("cache '" + name + "' is in use");
            }
            caches.remove(name);
        } else {
            throw new IllegalStateException("unknown cache change type: " + change);
        }
        return ring.next(ring.members(), ring.owners(), ring.voters(), ring.ownershipEpoch(), ring.transition())
                .withCaches(caches.values(), closed);
    }

    /** Returns whether the ring already reflects the change. */
    public static boolean isApplied(Ring ring, CacheChange change) {
        CacheSettings existing = ring.caches().get(change.cache());
        boolean isClosed = ring.isClosed(change.cache());
        if (change instanceof CacheChange.Create create) {
            return create.settings().equals(existing) && !isClosed;
        }
        if (change instanceof CacheChange.Alter alter) {
            return alter.settings().equals(existing) && !isClosed;
        }
        if (change instanceof CacheChange.Close) {
            return isClosed;
        }
        if (change instanceof CacheChange.Drop) {
            return existing == null;
        }
        throw new IllegalStateException("unknown cache change type: " + change);
    }

    private static CacheSettings requireExisting(@Nullable CacheSettings existing, String name)
            throws RingSteps.Refused {
        if (existing == null) {
            throw new RingSteps.Refused("there is no cache '" + name + "'");
        }
        return existing;
    }
}
