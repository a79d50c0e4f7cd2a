package io.murmur.migration.psync;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.primitives.Longs;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.redis.RedisConnection;
import io.murmur.model.Slots;
import io.murmur.redis.rdb.DumpException;
import io.murmur.redis.rdb.DumpPayload;
import io.murmur.redis.rdb.RedisValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A command of a replication stream.
 *
 * @param database the database that was selected
 * @param name in lowercase
 * @param arguments including the name; not copied
 */
record SourceCommand(int database, String name, byte[][] arguments) {
    /**
     * Commands that change no data. Messages are not stored, and their subscribers still use the source. The last two
     * concern only idempotent stream producers, which Murmur does not have.
     */
    private static final Set<String> WITHOUT_EFFECT =
            Set.of("ping", "replconf", "publish", "spublish", "script", "xcfgset", "xidmprecord");

    /** Commands without keys, which a Murmur transaction cannot contain. */
    private static final Set<String> KEYLESS =
            Set.of("flushall", "flushdb", "swapdb", "function", "cluster", "sflush", "trimslots");

    static SourceCommand of(int database, byte[]... arguments) {
        return new SourceCommand(database, lowercase(arguments[0]), arguments);
    }

    private static String lowercase(byte[] word) {
        return new String(word, ISO_8859_1).toLowerCase(Locale.ROOT);
    }

    int size() {
        return arguments.length;
    }

    /** Returns an argument in lowercase, or an empty string if there are too few. */
    String word(int index) {
        return index < size() ? lowercase(arguments[index]) : "";
    }

    long number(int index) {
        return Long.parseLong(word(index));
    }

    DatabaseKey key(int index) {
        return new DatabaseKey(database, arguments[index]);
    }

    /** Returns the index of the first argument from an index on that is a lowercase option, or -1. */
    int indexOf(String option, int from) {
        for (int index = from; index < size(); index++) {
            if (arguments[index].length == option.length() && word(index).equals(option)) {
                return index;
            }
        }
        return -1;
    }

    boolean isKeyless() {
        return KEYLESS.contains(name);
    }

    /** Returns whether Valkey has completed or abandoned an atomic slot migration to this shard. */
    boolean endsSlotImport() {
        return name.equals("cluster") && word(1).equals("syncslots") && word(2).equals("finish");
    }

    /** Returns the slots whose keys a command without keys deletes in a Cluster. */
    BitSet deletedSlots() {
        BitSet slots = new BitSet();
        switch (name) {
            case "flushall", "flushdb" -> slots.set(0, Slots.COUNT);
            case "sflush", "trimslots" -> {
                for (int index = name.equals("sflush") ? 1 : 3; index + 1 < size(); index += 2) {
                    slots.set((int) number(index), (int) number(index + 1) + 1);
                }
            }
            default -> {
                if (word(1).equals("flushslot")) {
                    slots.set((int) number(2));
                }
            }
        }
        return slots;
    }

    /** Returns whether this command can have another effect in Murmur than it had in the source. */
    boolean mayDiverge() {
        return switch (name) {
            // These options read keys that the command does not name, and which may be stale.
            case "sort" -> indexOf("by", 2) >= 0 || indexOf("get", 2) >= 0;
            // Redis 8.8 replaces an approximate MINID with the first remaining entry, although ACKED leaves gaps.
            case "xadd", "xtrim" -> indexOf("acked", 2) >= 0 && indexOf("minid", 2) >= 0;
            case "restore" -> payload() == null;
            case "hpexpireat" -> isLateFieldExpiry(2);
            case "hsetex" -> isLateFieldExpiry(indexOf("pxat", 2) + 1);
            default -> false;
        };
    }

    /** Returns whether an argument is an expiry time that Valkey accepts for a field, but Redis and Murmur reject. */
    private boolean isLateFieldExpiry(int index) {
        Long millis = Longs.tryParse(word(index));
        return millis != null && millis > RedisValue.Field.MAX_EXPIRY_OF_REDIS;
    }

    /** Returns the value of a {@code RESTORE}, or null if Murmur cannot store it. */
    @Nullable
    RedisValue payload() {
        try {
            return DumpPayload.read(arguments[3], Integer.MAX_VALUE);
        } catch (DumpException e) {
            return null;
        }
    }

    /** Returns those of this command's keys that it may change. */
    List<DatabaseKey> writtenKeys(List<DatabaseKey> keys) {
        return switch (name) {
            case "copy", "sort", "georadius", "georadiusbymember" -> List.of(keys.getLast());
            case "bitop" -> List.of(key(2));
            default -> name.endsWith("store") || name.equals("pfmerge") ? List.of(key(1)) : keys;
        };
    }

    /**
     * Returns the command that resets a group's count of read entries after a delivery, or null if this is no delivery.
     * Redis 7 does not send the new count. Without one, the group's lag is computed from its last delivered entry.
     */
    @Nullable
    SourceCommand entriesReadReset() {
        if (!name.equals("xclaim") || !word(size() - 2).equals("lastid")) {
            return null;
        }
        return of(
                database,
                RedisConnection.command(
                        "XGROUP", "SETID", arguments[1], arguments[2], arguments[size() - 1], "ENTRIESREAD", -1));
    }

    /** Returns the form of this command that Murmur accepts from a client, or null if it changes nothing. */
    @Nullable
    SourceCommand forClients() {
        return switch (name) {
            case "restore", "restore-asking" -> {
                byte[][] replacing = Arrays.copyOf(arguments, size() + 1);
                replacing[0] = "restore".getBytes(ISO_8859_1);
                replacing[size()] = "replace".getBytes(ISO_8859_1);
                yield of(database, replacing);
            }
            case "xadd", "xtrim" -> withoutStreamOptions();
            default -> WITHOUT_EFFECT.contains(name) ? null : this;
        };
    }

    /** Removes the options that the master has already evaluated. */
    private @Nullable SourceCommand withoutStreamOptions() {
        List<byte[]> kept = new ArrayList<>(List.of(arguments[0], arguments[1]));
        List<byte[]> all = Arrays.asList(arguments);
        int index = 2;
        while (index < size()) {
            String option = word(index);
            int length = switch (option) {
                case "nomkstream", "keepref", "delref", "acked" -> 1;
                case "limit", "idmpauto" -> 2;
                case "idmp" -> 3;
                case "maxlen", "minid" -> Set.of("=", "~").contains(word(index + 1)) ? 3 : 2;
                default -> size() - index;
            };
            if (option.equals("*")) {
                // A master replaces the star with the new id, unless it has dropped the entry as a duplicate.
                return null;
            }
            if (!Set.of("limit", "idmp", "idmpauto").contains(option)) {
                kept.addAll(all.subList(index, index + length));
            }
            index += length;
        }
        return of(database, kept.toArray(byte[][]::new));
    }
}
