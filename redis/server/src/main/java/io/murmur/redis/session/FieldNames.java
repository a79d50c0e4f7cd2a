package io.murmur.redis.session;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.murmur.redis.resp.CommandRefusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Names of fields that a connection has prepared to write many hashes with (HIMPORT), each list of them under a name. For the connection's loop. */
public final class FieldNames {

    /** All of a connection together, in bytes. */
    private static final int MOST_BYTES = 1 << 20;

    /** Of a name, and of a list of them, besides its bytes. */
    private static final int OVERHEAD_BYTES = 64;

    private final Map<String, List<byte[]>> prepared = new HashMap<>();
    private int bytes;

    /**
     * Prepares names, in the place of those that had this name.
     *
     * @throws CommandRefusal when a connection has too many
     */
    public void prepare(byte[] name, List<byte[]> fields) {
        int more = size(name, fields);
        List<byte[]> former = get(name);
        if (bytes + more - (former == null ? 0 : size(name, former)) > MOST_BYTES) {
            throw new CommandRefusal("ERR the fieldsets of a connection may have " + MOST_BYTES
                    + " bytes; discard some, or set these fields with HSET");
        }
        discard(name);
        prepared.put(new String(name, ISO_8859_1), List.copyOf(fields));
        bytes += more;
    }

    private static int size(byte[] name, List<byte[]> fields) {
        return OVERHEAD_BYTES
                + name.length
                + fields.stream()
                        .mapToInt(field -> OVERHEAD_BYTES + field.length)
                        .sum();
    }

    /** Returns what was prepared under a name; null when nothing was. */
    public @Nullable List<byte[]> get(byte[] name) {
        return prepared.get(new String(name, ISO_8859_1));
    }

    /** Forgets what was prepared under a name, and returns whether anything was. */
    public boolean discard(byte[] name) {
        List<byte[]> former = prepared.remove(new String(name, ISO_8859_1));
        bytes -= former == null ? 0 : size(name, former);
        return former != null;
    }

    /** Forgets all, and returns how many there were. */
    public int discardAll() {
        int all = prepared.size();
        prepared.clear();
        bytes = 0;
        return all;
    }
}
