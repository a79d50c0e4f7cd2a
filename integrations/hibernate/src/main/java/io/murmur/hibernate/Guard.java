package io.murmur.hibernate;

import io.murmur.client.Codec;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The invalidation record of cached rows, queries or a table. It holds the locks of the transactions that are changing
 * the data, and the logical time of the last change. Immutable.
 *
 * @param stamp a value of the cluster-wide counter, issued after the last change was committed or rolled back
 */
record Guard(long stamp, List<Lease> leases) {

    /** The result of {@link #changedAt} while a change is in progress. It is later than every timestamp. */
    static final long LOCKED = Long.MAX_VALUE;

    static final Guard UNUSED = new Guard(0, List.of());
    static final Codec<Guard> CODEC = Codec.of(Guard::encode, Guard::decode);

    /** One transaction's lock. Locks do not exclude each other: the database orders the writers. */
    record Lease(UUID owner, long expiresAtMillis) {}

    long changedAt() {
        return leases.isEmpty() ? stamp : LOCKED;
    }

    boolean hasExpiredLease(long nowMillis) {
        return leases.stream().anyMatch(lease -> lease.expiresAtMillis() <= nowMillis);
    }

    /** Returns a copy with the given lock, which replaces any earlier lock of the same transaction. */
    Guard locked(Lease lease) {
        return new Guard(
                stamp,
                Stream.concat(leasesExcept(lease.owner()), Stream.of(lease)).toList());
    }

    /**
     * Returns a copy without the lock of {@code owner} and without expired locks, whose time of last change is at least
     * {@code newStamp}.
     */
    Guard released(@Nullable UUID owner, long nowMillis, long newStamp) {
        return new Guard(
                Math.max(stamp, newStamp),
                leasesExcept(owner)
                        .filter(lease -> lease.expiresAtMillis() > nowMillis)
                        .toList());
    }

    private Stream<Lease> leasesExcept(@Nullable UUID owner) {
        return leases.stream().filter(lease -> !lease.owner().equals(owner));
    }

    /** Returns text such as {@code 17 OWNER@EXPIRY}, which operators can read with any client. */
    private byte[] encode() {
        StringBuilder text = new StringBuilder().append(stamp);
        leases.forEach(
                lease -> text.append(' ').append(lease.owner()).append('@').append(lease.expiresAtMillis()));
        return Codec.string().encode(text.toString());
    }

    private static Guard decode(byte[] bytes) {
        String[] words = Codec.string().decode(bytes).split("[ @]");
        List<Lease> leases = new ArrayList<>();
        for (int i = 1; i < words.length; i += 2) {
            leases.add(new Lease(UUID.fromString(words[i]), Long.parseLong(words[i + 1])));
        }
        return new Guard(Long.parseLong(words[0]), leases);
    }
}
