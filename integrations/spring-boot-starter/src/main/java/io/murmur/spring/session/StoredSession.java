package io.murmur.spring.session;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A session as the cluster stores it. Attributes are encoded separately, so that an instance can update a session
 * without being able to decode all of them.
 *
 * @param timeout the maximum inactive interval; negative if the session never expires
 */
record StoredSession(Instant created, Instant accessed, Duration timeout, Map<String, byte[]> attributes) {

    /** Starts the names of attributes that are hidden from the application. Older releases keep them unchanged. */
    static final String RESERVED_PREFIX = "io.murmur.session:";

    private static final String INDEX_ENTRY = RESERVED_PREFIX + "index";
    private static final byte FORMAT = 1;

    /**
     * Returns how far {@code accessed} may lag behind the last access. This saves most requests a write. The session
     * lives longer by the same amount, so that it does not expire early.
     */
    static Duration accessResolution(Duration timeout) {
        long maxMillis = 60_000;
        return Duration.ofMillis(timeout.isNegative() ? maxMillis : Math.min(maxMillis, timeout.toMillis() / 100 + 1));
    }

    long expiresAtMillis() {
        return expiresAtMillis(accessed, timeout);
    }

    /** Returns when a session expires unless it is used again, or {@link Long#MAX_VALUE} if it never does. */
    static long expiresAtMillis(Instant accessed, Duration timeout) {
        return timeout.isNegative()
                ? Long.MAX_VALUE
                : accessed.plus(timeout).plus(accessResolution(timeout)).toEpochMilli();
    }

    /** Returns the entry that was last added to the {@link SessionIndex} for this session. */
    Optional<IndexEntry> indexEntry() {
        return Optional.ofNullable(attributes.get(INDEX_ENTRY)).flatMap(IndexEntry::decode);
    }

    StoredSession withIndexEntry(Optional<IndexEntry> entry) {
        return withAttributes(Map.of(INDEX_ENTRY, entry.map(IndexEntry::encode)));
    }

    /** Returns a copy with changed attributes. An empty value removes its attribute. */
    StoredSession withAttributes(Map<String, Optional<byte[]>> changes) {
        Map<String, byte[]> changed = new HashMap<>(attributes);
        changes.forEach((name, value) -> changed.compute(name, (ignored, before) -> value.orElse(null)));
        return new StoredSession(created, accessed, timeout, changed);
    }

    /** Encodes the session. Equal sessions have equal bytes, as compare-and-set requires. */
    byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(FORMAT);
            out.writeLong(created.toEpochMilli());
            out.writeLong(accessed.toEpochMilli());
            out.writeLong(timeout.toMillis());
            for (Map.Entry<String, byte[]> attribute : new TreeMap<>(attributes).entrySet()) {
                out.writeUTF(attribute.getKey());
                out.writeInt(attribute.getValue().length);
                out.write(attribute.getValue());
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("the name of a session attribute must be shorter than 64 KiB", e);
        }
        return bytes.toByteArray();
    }

    /** Decodes a session. Returns empty unless the bytes are exactly a result of {@link #encode}. */
    static Optional<StoredSession> decode(byte[] bytes) {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            if (in.readByte() != FORMAT) {
                return Optional.empty();
            }
            Instant created = Instant.ofEpochMilli(in.readLong());
            Instant accessed = Instant.ofEpochMilli(in.readLong());
            Duration timeout = Duration.ofMillis(in.readLong());
            Map<String, byte[]> attributes = new HashMap<>();
            while (in.available() > 0) {
                attributes.put(in.readUTF(), in.readNBytes(in.readInt()));
            }
            return Optional.of(new StoredSession(created, accessed, timeout, attributes))
                    .filter(session -> Arrays.equals(session.encode(), bytes));
        } catch (IOException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
