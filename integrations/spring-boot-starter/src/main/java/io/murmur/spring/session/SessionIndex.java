package io.murmur.spring.session;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.SetView;
import io.murmur.client.TtlResult;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the session ids of each user, in sets that are stored beside the sessions. It may also list sessions that have
 * ended or belong to another user by now, so {@link SessionStore} checks each one. Thread-safe.
 *
 * <p>Each set expires at the fixed time that its key names. A session is added to a set that outlives it, and to a
 * later one if it stays in use. Entries of abandoned sessions therefore disappear without a cleanup task, and
 * concurrent logins never have to agree on a TTL. The expiry times are multiples of a few periods, so a lookup can
 * compute the keys of all sets that may exist. Sessions that outlast the longest period are in a set without a TTL.
 */
final class SessionIndex {

    private static final Logger LOG = LoggerFactory.getLogger(SessionIndex.class);
    private static final long NEVER = Long.MAX_VALUE;

    private static final List<Long> PERIODS_MILLIS = Stream.of(1, 16, 256, 4096)
            .map(hours -> Duration.ofHours(hours).toMillis())
            .toList();

    /** How far the clocks of application instances may differ. */
    private static final long MAX_CLOCK_SKEW_MILLIS = Duration.ofMinutes(5).toMillis();

    /** How long after the addition of an entry its session may still be written. Exceeds two request timeouts. */
    private static final long MAX_WRITE_DELAY_MILLIS =
            2 * RequestOptions.MAX_TIMEOUT.toMillis() + MAX_CLOCK_SKEW_MILLIS;

    private final SessionCache cache;
    private final Clock clock;

    SessionIndex(SessionCache cache, Clock clock) {
        this.cache = cache;
        this.clock = clock;
    }

    /** Converts a user name of any length and content to a part of a key. */
    static String hash(String userName) {
        // Unlike a charset, this keeps unpaired surrogates apart.
        ByteBuffer chars = ByteBuffer.allocate(userName.length() * Character.BYTES);
        chars.asCharBuffer().put(userName);
        try {
            return Base64.getUrlEncoder()
                    .withoutPadding()
                    .encodeToString(MessageDigest.getInstance("SHA-256").digest(chars.array()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM lacks SHA-256", e);
        }
    }

    /** Returns whether a session refers to an entry for its id that outlives it. */
    static boolean covers(String id, StoredSession session) {
        return session.indexEntry()
                .filter(entry -> entry.sessionId().equals(id))
                .filter(entry -> entry.expiresAtMillis() - MAX_CLOCK_SKEW_MILLIS >= session.expiresAtMillis()
                        || entry.expiresAtMillis() == NEVER)
                .isPresent();
    }

    /** Adds an entry that outlives the session, unless the session is extended. */
    CompletableFuture<IndexEntry> add(String user, String id, StoredSession session) {
        return cache.callBlocking(entries -> {
            long now = clock.millis();
            long lifetime = Math.max(0, session.expiresAtMillis() - now);
            // The second allowance keeps the set among those that a reader with a slow clock computes.
            long expiry = PERIODS_MILLIS.stream()
                    .filter(period -> lifetime <= period - 2 * MAX_CLOCK_SKEW_MILLIS)
                    .findFirst()
                    .map(period -> nextExpiry(user, now + lifetime + MAX_CLOCK_SKEW_MILLIS, period))
                    .orElse(NEVER);
            IndexEntry entry = new IndexEntry(
                    user, expiry, now, ThreadLocalRandom.current().nextInt(), id);
            set(entries, user, expiry)
                    .withOptions(
                            expiry == NEVER
                                    ? RequestOptions.defaults().noExpiry()
                                    : RequestOptions.defaults().ttl(Duration.ofMillis(expiry - now)))
                    .add(entry.encode());
            return entry;
        });
    }

    /** Rounds a time up. The offset differs by user, which spreads the additions to later sets over time. */
    private static long nextExpiry(String user, long millis, long period) {
        return millis + Math.floorMod(user.hashCode() - millis, period);
    }

    /** Returns all entries of a user. */
    CompletableFuture<List<IndexEntry>> list(String user) {
        return cache.callBlocking(entries -> {
            long now = clock.millis();
            // Most of the sets do not exist, which concurrent reads find out in one round trip.
            Map<Long, CompletableFuture<TtlResult>> sets = new HashMap<>();
            for (long period : PERIODS_MILLIS) {
                for (long millis : new long[] {now, now + period}) {
                    sets.computeIfAbsent(
                            nextExpiry(user, millis, period),
                            expiry -> entries.async().ttl(key(user, expiry), cache.quorum()));
                }
            }
            List<IndexEntry> found = new ArrayList<>();
            Consumer<Long> read = expiry -> set(entries, user, expiry)
                    .withOptions(cache.quorum())
                    .forEach(member -> IndexEntry.decode(member).ifPresent(found::add));
            read.accept(NEVER);
            sets.forEach((expiry, ttl) -> {
                if (SessionCache.await(ttl).exists()) {
                    read.accept(expiry);
                }
            });
            return found;
        });
    }

    /** Returns whether the request that added an entry may not have written the session yet. */
    boolean isRecent(IndexEntry entry) {
        return entry.addedAtMillis() > clock.millis() - MAX_WRITE_DELAY_MILLIS;
    }

    /** Removes up to 10,000 entries. A failure is only logged, because lookups ignore and remove obsolete entries. */
    CompletableFuture<?> remove(List<IndexEntry> obsolete) {
        if (obsolete.isEmpty()) {
            return CompletableFuture.completedFuture(obsolete);
        }
        return cache.callBlocking(entries -> {
            try {
                obsolete.stream()
                        .collect(Collectors.groupingBy(
                                entry -> key(entry.user(), entry.expiresAtMillis()),
                                Collectors.mapping(IndexEntry::encode, Collectors.toList())))
                        .forEach((key, members) ->
                                entries.setView(key, Codec.bytes()).removeAll(members));
            } catch (MurmurException e) {
                LOG.warn(
                        "cannot remove obsolete entries from the session index in '{}': {}",
                        entries.name(),
                        e.getMessage());
            }
            return obsolete;
        });
    }

    private static SetView<byte[]> set(Cache<String, byte[]> entries, String user, long expiry) {
        return entries.setView(key(user, expiry), Codec.bytes());
    }

    /** The hash tag puts all sets of a user on the same replicas. */
    private static String key(String user, long expiry) {
        return "user:{" + user + "}:" + expiry;
    }
}
