package io.murmur.migration.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.model.NameFormat;
import io.murmur.model.Slots;
import java.util.Arrays;

/**
 * A key in a numbered Redis database. Keys are equal if their databases and bytes are.
 *
 * @param name not copied, and must not be modified
 */
public record DatabaseKey(int database, byte[] name) {

    /**
     * The key that Murmur has from the start of a migration until its cut-over. With {@code PSYNC}, it records how much
     * of the source's replication stream has been applied.
     */
    public static final DatabaseKey CHECKPOINT = new DatabaseKey(0, "murmur:migration".getBytes(UTF_8));

    /** Returns the key's hash slot, from 0 to 16,383. */
    public int slot() {
        return Slots.of(name);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof DatabaseKey key && key.database == database && Arrays.equals(key.name, name);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(name) + database;
    }

    /** Returns the quoted name for messages, with bytes other than printable ASCII escaped as in {@code redis-cli}. */
    @Override
    public String toString() {
        return NameFormat.quote(name) + (database == 0 ? "" : " in database " + database);
    }
}
