package io.murmur.model.ring;

import io.murmur.model.CacheSettings;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Steps from ring to ring that change the caches and nothing else, as {@link RingSteps} change the owners. Pure.
 *
 * <p>A cache goes in two steps. Once it is closed no owner takes a value for it, so that a clear leaves nothing behind; and only after that its
 * name is free. So whoever makes a cache of the same name later finds it empty.
 */
public final class CacheSteps {

    /** Maximum number of caches in a cluster. */
    public static final int MAX_CACHES = 1000;

    private CacheSteps() {}

    /**
     * Returns the ring in which a change is done.
     *
     * @throws RingSteps.Refused when it makes no sense
     */
    public static Ring change(Ring ring, CacheChange change) throws RingSteps.Refused {
        String name = change.cache();
        SortedMap<String, CacheSettings> caches = new TreeMap<>(ring.caches());
        SortedSet<String> closed = new TreeSet<>(ring.closed());
        CacheSettings former = caches.get(name);
        if (closed.contains(name) && !(change instanceof CacheChange.Drop)) {
            throw new RingSteps.Refused(
                    "cache '" + name + "' is being dropped; when that was broken off, drop it again");
        }
        if (change instanceof CacheChange.Create create) {
            if (former != null || name.equals(Caches.FUNCTIONS)) {
                throw new RingSteps.Refused("there is a cache '" + name + "' already");
            }
            if (caches.size() >= MAX_CACHES) {
                throw new RingSteps.Refused("there are " + MAX_CACHES + " caches already, which is the most");
            }
            caches.put(name, checked(ring, create.settings()));
        } else if (change instanceof CacheChange.Alter alter) {
            CacheSettings there = known(former, name);
            if (!there.equals(alter.former())) {
                throw new RingSteps.Refused("somebody else has changed cache '" + name + "' just now", true);
            }
            if (there.replicas() != alter.settings().replicas()) {
                throw new RingSteps.Refused("cache '" + name + "' has " + there.replicas()
                        + " replicas, which is fixed when a cache is made; make another");
            }
            caches.put(name, alter.settings());
        } else if (change instanceof CacheChange.Close) {
            known(former, name);
            closed.add(name);
        } else if (change instanceof CacheChange.Drop) {
            known(former, name);
            if (!closed.remove(name)) {
                throw new RingSteps.Refused("cache '" + name + "' is in use");
            }
            caches.remove(name);
        } else {
            throw new IllegalStateException("unexpected: " + change);
        }
        return ring.next(ring.members(), ring.owners(), ring.voters(), ring.since(), ring.transition())
                .with(caches.values(), closed);
    }

    /** Returns whether a ring has what a change is to bring about. */
    public static boolean isDone(Ring ring, CacheChange change) {
        CacheSettings there = ring.caches().get(change.cache());
        boolean isClosed = ring.isClosed(change.cache());
        if (change instanceof CacheChange.Create create) {
            return create.settings().equals(there) && !isClosed;
        }
        if (change instanceof CacheChange.Alter alter) {
            return alter.settings().equals(there) && !isClosed;
        }
        if (change instanceof CacheChange.Close) {
            return isClosed;
        }
        if (change instanceof CacheChange.Drop) {
            return there == null;
        }
        throw new IllegalStateException("unexpected: " + change);
    }

    private static CacheSettings checked(Ring ring, CacheSettings settings) throws RingSteps.Refused {
        if (settings.replicas() > ring.replicas()) {
            throw new RingSteps.Refused("cache '" + settings.name() + "' is to have " + settings.replicas()
                    + " replicas; this cluster keeps " + ring.replicas() + " at most");
        }
        return settings;
    }

    private static CacheSettings known(@Nullable CacheSettings there, String name) throws RingSteps.Refused {
        if (there == null) {
            throw new RingSteps.Refused("there is no cache '" + name + "'");
        }
        return there;
    }
}
