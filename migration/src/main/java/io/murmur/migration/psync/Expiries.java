package io.murmur.migration.psync;

import com.google.common.hash.Hashing;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.redis.rdb.RedisValue;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.eclipse.collections.api.tuple.primitive.LongLongPair;
import org.eclipse.collections.impl.map.mutable.primitive.LongLongHashMap;
import org.eclipse.collections.impl.map.mutable.primitive.LongObjectHashMap;

/**
 * The expiry times of the source's keys and hash fields, as of the last applied command. Names are stored as 64-bit
 * hashes, so an entry takes about 32 bytes.
 *
 * <p>An entry may outlive its key, for example a list that was emptied. That only causes a needless copy. Not
 * thread-safe.
 */
final class Expiries {
    private static final long NEVER = RedisValue.Field.NEVER;

    private final LongLongHashMap keys = new LongLongHashMap();
    private final LongObjectHashMap<LongLongHashMap> fields = new LongObjectHashMap<>();

    private static long hash(DatabaseKey key) {
        return hash(key.name()) + key.database();
    }

    private static long hash(byte[] name) {
        return Hashing.farmHashFingerprint64().hashBytes(name).asLong();
    }

    /** Records the expiry times of a value, or of one part of it. */
    void add(DatabaseKey key, RedisValue value, long expiresAtMillis) {
        set(key, expiresAtMillis);
        if (value instanceof RedisValue.Fields hash) {
            hash.fields().stream()
                    .filter(field -> field.expiresAtMillis() != NEVER)
                    .forEach(field -> setField(key, field.name(), field.expiresAtMillis()));
        }
    }

    void remove(DatabaseKey key) {
        keys.remove(hash(key));
        fields.remove(hash(key));
    }

    private void set(DatabaseKey key, long expiresAtMillis) {
        if (expiresAtMillis == NEVER) {
            keys.remove(hash(key));
        } else {
            keys.put(hash(key), expiresAtMillis);
        }
    }

    private void setField(DatabaseKey key, byte[] field, long expiresAtMillis) {
        LongLongHashMap times = fields.get(hash(key));
        if (expiresAtMillis != NEVER) {
            fields.getIfAbsentPut(hash(key), LongLongHashMap::new).put(hash(field), expiresAtMillis);
        } else if (times != null) {
            times.remove(hash(field));
            if (times.isEmpty()) {
                fields.remove(hash(key));
            }
        }
    }

    private long fieldTime(DatabaseKey key, byte[] field) {
        LongLongHashMap times = fields.get(hash(key));
        return times == null ? NEVER : times.getIfAbsent(hash(field), NEVER);
    }

    /**
     * Returns whether a command's effect may depend on a value of one of its keys that has expired by a time. The
     * source still had that value, because it would otherwise have sent a deletion first.
     */
    boolean dependsOnExpired(SourceCommand command, DatabaseKey key, long nowMillis) {

        long expiresAtMillis = keys.getIfAbsent(hash(key), NEVER);
        LongLongHashMap times = fields.get(hash(key));
        if (expiresAtMillis <= nowMillis || times == null) {
            return expiresAtMillis <= nowMillis;
        }
        // A hash disappears with its last field, and takes the key's expiry time with it.
        boolean needsKey = expiresAtMillis != NEVER || !command.name().startsWith("h");
        if (needsKey && times.allSatisfy(time -> time <= nowMillis)) {
            return true;
        }
        return !ignoresOldFields(command)
                && Arrays.stream(command.arguments()).skip(2).anyMatch(field -> fieldTime(key, field) <= nowMillis);
    }

    /** Returns whether the effect of a command can depend on the previous values of its keys. */
    static boolean readsValues(SourceCommand command) {
        return switch (command.name()) {
            case "del", "unlink", "mset", "restore", "hdel" -> false;
            case "set" -> command.size() != (command.word(3).equals("pxat") ? 5 : 3);
            default -> true;
        };
    }

    private static boolean ignoresOldFields(SourceCommand command) {
        return switch (command.name()) {
            case "hset", "hmset" -> true;
            case "hsetex" -> command.word(2).equals("pxat") && command.word(4).equals("fields");
            default -> false;
        };
    }

    /** Applies a command's effect on expiry times. A master sends only absolute times in milliseconds. */
    void update(SourceCommand command, List<DatabaseKey> commandKeys) {
        DatabaseKey key = commandKeys.getFirst();
        switch (command.name()) {
            case "del", "unlink", "mset" -> commandKeys.forEach(this::remove);
            case "set" -> replace(command, commandKeys, 3);
            case "msetex" -> replace(command, commandKeys, 2 + 2 * commandKeys.size());
            case "pexpireat" -> set(key, command.number(2));
            case "persist" -> set(key, NEVER);
            case "restore" -> restore(command, key);
            case "copy" -> copy(key, commandKeys.getLast());
            case "rename", "renamenx", "move" -> {
                if (!key.equals(commandKeys.getLast())) {
                    copy(key, commandKeys.getLast());
                    remove(key);
                }
            }
            case "hset", "hmset" -> removeFields(command, 2, 2);
            case "hdel" -> removeFields(command, 2, 1);
            case "hpersist", "hgetdel" -> removeFields(command, 4, 1);
            case "hsetex" -> {
                // Options may precede or follow the fields.
                int first = command.indexOf("fields", 2) + 2;
                int end = first + 2 * (int) command.number(first - 1);
                int time = command.indexOf("pxat", 2);
                time = time < first ? time : command.indexOf("pxat", end);
                for (int index = first; time >= 0 && index < end; index += 2) {
                    setField(key, command.arguments()[index], command.number(time + 1));
                }
            }
            case "hpexpireat" -> {
                int list = command.indexOf("fields", 3);
                int count = (int) command.number(list + 1);
                // With a condition such as GT, a field may have kept an earlier time.
                boolean hasCondition = command.size() > 5 + count;
                for (int index = list + 2; index < list + 2 + count; index++) {
                    byte[] field = command.arguments()[index];
                    setField(key, field, Math.min(command.number(2), hasCondition ? fieldTime(key, field) : NEVER));
                }
            }
            default -> {}
        }
    }

    private void replace(SourceCommand command, List<DatabaseKey> replaced, int firstOption) {
        if (command.indexOf("keepttl", firstOption) < 0) {
            int time = command.indexOf("pxat", firstOption);
            // The value of IFEQ can be any text.
            boolean expires = time >= 0 && command.word(time + 1).matches("\\d{1,18}");
            for (DatabaseKey key : replaced) {
                remove(key);
                set(key, expires ? command.number(time + 1) : NEVER);
            }
        }
    }

    private void restore(SourceCommand command, DatabaseKey key) {
        long expiresAtMillis = command.number(2) == 0 ? NEVER : command.number(2);
        remove(key);
        RedisValue value = command.payload();
        if (value != null) {
            add(key, value, expiresAtMillis);
        }
    }

    private void copy(DatabaseKey from, DatabaseKey to) {
        remove(to);
        set(to, keys.getIfAbsent(hash(from), NEVER));
        LongLongHashMap times = fields.get(hash(from));
        if (times != null) {
            fields.put(hash(to), new LongLongHashMap(times));
        }
    }

    private void removeFields(SourceCommand command, int first, int step) {
        for (int index = first; index < command.size() && !fields.isEmpty(); index += step) {
            setField(command.key(1), command.arguments()[index], NEVER);
        }
    }

    /** Forgets earlier times. Call it only if all commands that the source ran before that time are applied. */
    void removeBefore(long millis) {
        removeBefore(keys, millis);
        for (long key : fields.keySet().toArray()) {
            removeBefore(fields.get(key), millis);
            if (fields.get(key).isEmpty()) {
                fields.remove(key);
            }
        }
    }

    private static void removeBefore(LongLongHashMap times, long millis) {
        times.select((name, time) -> time < millis).forEachKey(times::remove);
    }

    void writeTo(DataOutput out) throws IOException {
        write(keys, out);
        out.writeInt(fields.size());
        for (long key : fields.keySet().toArray()) {
            out.writeLong(key);
            write(fields.get(key), out);
        }
    }

    private static void write(LongLongHashMap times, DataOutput out) throws IOException {
        out.writeInt(times.size());
        for (LongLongPair entry : times.keyValuesView()) {
            out.writeLong(entry.getOne());
            out.writeLong(entry.getTwo());
        }
    }

    void readFrom(DataInput in) throws IOException {
        read(keys, in);
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            read(fields.getIfAbsentPut(in.readLong(), LongLongHashMap::new), in);
        }
    }

    private static void read(LongLongHashMap times, DataInput in) throws IOException {
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            times.put(in.readLong(), in.readLong());
        }
    }
}
