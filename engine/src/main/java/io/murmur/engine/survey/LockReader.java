package io.murmur.engine.survey;

import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.lock.Permits;
import io.murmur.quorum.lock.LeaseSnapshot;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the locks and semaphores of the Java client, and the hashes that Redisson uses as locks. */
final class LockReader {

    /** The field of a Redisson lock's holder: the id of its client and of its thread. */
    private static final Pattern REDISSON_HOLDER =
            Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}:-?\\d{1,19}(:write)?");

    /** Redisson's read-write locks have this field before their holders. */
    private static final String REDISSON_MODE = "mode";

    /** The first holder's first hyphen is within this many bytes from the start of the encoded hash. */
    private static final int MAX_HYPHEN_OFFSET = 48;

    private static final int HYPHEN_TO_COLON = 28;

    private LockReader() {}

    /** Reads a lease table, and returns nothing if it has no holder. */
    static Optional<Finding> ofLeases(Key key, Cell.Live cell, long nowMillis) {
        LeaseSnapshot table = LeaseSnapshot.of(cell, nowMillis);
        if (table.holders().isEmpty()) {
            return Optional.empty();
        }
        LeaseSnapshot.Lease oldest =
                Collections.min(table.holders(), Comparator.comparingLong(LeaseSnapshot.Lease::token));
        return Optional.of(Finding.of(new LockStatus(
                Permits.describe(key, oldest.permits()),
                key.cache(),
                key.bytes(),
                table.holders().stream()
                        .limit(LockStatus.MAX_HOLDERS)
                        .map(lease -> new LockStatus.Holder(lease.claim(), "token " + lease.token()))
                        .toList(),
                table.holders().size(),
                table.waiters(),
                Math.max(0, nowMillis - oldest.grantedMillis()))));
    }

    /** Returns whether a flat hash has a TTL, and starts with something like a {@link #REDISSON_HOLDER}. */
    static boolean mayBeRedissonLock(Cell.Live hash) {
        byte[] bytes = hash.bytes();
        int end =
                hash.expiresAtMillis() == Cell.NEVER ? 0 : Math.min(MAX_HYPHEN_OFFSET, bytes.length - HYPHEN_TO_COLON);
        for (int index = 0; index < end; index++) {
            if (bytes[index] == '-' && bytes[index + HYPHEN_TO_COLON] == ':') {
                return true;
            }
        }
        return false;
    }

    /** Reads a flat hash, and returns nothing unless it is a Redisson lock. Such a lock does not store its waiters. */
    static Optional<Finding> ofRedissonLock(Key key, Cell.Live cell, long nowMillis) {
        List<String> holders = HashFields.of(cell, nowMillis, MemoryPages.none()).names().stream()
                .map(name -> new String(name.bytes(), StandardCharsets.ISO_8859_1))
                .filter(name -> !name.equals(REDISSON_MODE))
                .toList();
        if (holders.isEmpty() || !holders.stream().allMatch(REDISSON_HOLDER.asMatchPredicate())) {
            return Optional.empty();
        }
        return Optional.of(Finding.of(new LockStatus(
                "redisson-lock",
                key.cache(),
                key.bytes(),
                holders.stream()
                        .limit(LockStatus.MAX_HOLDERS)
                        .map(name -> new LockStatus.Holder(null, name))
                        .toList(),
                holders.size(),
                null,
                null)));
    }
}
