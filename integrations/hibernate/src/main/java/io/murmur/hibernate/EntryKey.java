package io.murmur.hibernate;

import io.murmur.client.Codec;
import java.math.BigDecimal;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Base64;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Names a cached entry and its guards.
 *
 * <p>The name distinguishes at least as finely as the database, so two rows never share an entry. The row guard
 * distinguishes more coarsely, so all spellings of one id, such as {@code 1.0} and {@code 1.00}, are invalidated
 * together.
 *
 * @param id the disassembled id or natural id, or the query
 * @param row null for a query, which Hibernate validates against its tables
 */
record EntryKey(
        Object id, String name, String group, @Nullable String row) {

    /** Guards are never deleted, so the rows of a group share this many. A prime. */
    private static final int ROW_GUARDS = 65_521;

    private static final Codec<Object> SERIALIZED = Codec.serialized(EntryKey.class.getClassLoader());

    /** Returns the key of a row. JVMs with another {@code layout} of the cached state share only its guards. */
    static EntryKey ofRow(String group, String layout, @Nullable String tenant, Object id) {
        String name = name(group, new Object[] {layout, tenant, id});
        return new EntryKey(id, name, group, group + "#" + Math.floorMod(coarseHash(id), ROW_GUARDS));
    }

    static EntryKey ofQuery(String group, Object query) {
        return new EntryKey(query, name(group, query), group, null);
    }

    private static String name(String group, Object parts) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            add(parts, digest);
            return group + "#" + Base64.getUrlEncoder().withoutPadding().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JVM has SHA-256", e);
        }
    }

    /** Serializes each column separately, so that it does not matter whether two of them are one object. */
    private static void add(@Nullable Object part, MessageDigest digest) {
        if (part instanceof Object[] columns) {
            digest.update((byte) '[');
            Stream.of(columns).forEach(column -> add(column, digest));
            digest.update((byte) ']');
        } else if (part == null) {
            digest.update((byte) 0);
        } else {
            digest.update(SERIALIZED.encode(part instanceof BigDecimal number ? number.stripTrailingZeros() : part));
        }
    }

    /** Returns a hash that is the same in every JVM. Types whose equality in the database is unknown all hash to 0. */
    private static long coarseHash(@Nullable Object id) {
        if (id instanceof Object[] columns) {
            return Stream.of(columns)
                    .mapToLong(EntryKey::coarseHash)
                    .reduce(0, (hash, next) -> hash * 1_000_003 + next);
        } else if (id instanceof Number number) {
            return number.longValue();
        } else if (id instanceof String text) {
            return text.stripTrailing().toUpperCase(Locale.ROOT).hashCode();
        } else if (id instanceof Enum<?> constant) {
            return constant.name().hashCode();
        } else if (id instanceof UUID uuid) {
            return uuid.getMostSignificantBits() ^ uuid.getLeastSignificantBits();
        } else if (id instanceof LocalDate date) {
            return date.toEpochDay();
        }
        return id instanceof byte[] bytes ? Arrays.hashCode(bytes) : 0;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof EntryKey that && name.equals(that.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }
}
