package io.murmur.node.backup;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * File of a {@link ChangeArchive}, which is written once: a follower's position, and the last state of each key that has changed since the file before. Compressed by gzip, whose checksum shows damage. Its
 * name says the rest.
 *
 * @param number one more than that of the file before
 * @param savedAt nothing in it is newer
 * @param completeUntil with the files before, it has all changes until then; the Unix epoch while not all entries have been told
 * @param startsOver whether all before it is void, and all entries follow
 */
public record ChangeSegment(
        ChangeArchive archive, long number, Instant savedAt, Instant completeUntil, boolean startsOver) {

    private static final Pattern NAME = Pattern.compile("(\\d{12})-(\\d{1,15})-(\\d{1,15})(-all)?\\.gz");

    /** @param value as the nodes hold it; null when the key holds nothing */
    record State(byte[] key, byte @Nullable [] value, long expiresAtMillis) {}

    record Content(String position, Collection<State> states) {}

    static Optional<ChangeSegment> named(ChangeArchive archive, String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? Optional.of(new ChangeSegment(
                        archive,
                        Long.parseLong(parts.group(1)),
                        instant(parts.group(2)),
                        instant(parts.group(3)),
                        parts.group(4) != null))
                : Optional.empty();
    }

    private static Instant instant(String millis) {
        return Instant.ofEpochMilli(Long.parseLong(millis));
    }

    /** Returns its path or URL. */
    String location() {
        return archive.store().locate(file());
    }

    /** Returns its name in the store. */
    String file() {
        return archive.nameOf(name());
    }

    /** Returns its name in the archive's folder. */
    String name() {
        return String.format(
                Locale.ROOT,
                "%012d-%d-%d%s.gz",
                number,
                savedAt.toEpochMilli(),
                completeUntil.toEpochMilli(),
                startsOver ? "-all" : "");
    }

    void write(Content content) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(new GZIPOutputStream(packed)))) {
            write(out, content.position.getBytes(StandardCharsets.UTF_8));
            for (State state : content.states) {
                write(out, state.key);
                out.writeBoolean(state.value != null);
                if (state.value != null) {
                    write(out, state.value);
                }
                out.writeLong(state.expiresAtMillis);
            }
        }
        archive.store().write(file(), packed.toByteArray());
    }

    private static void write(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** @throws IOException that names the file, when it is damaged */
    Content read() throws IOException {
        try (InputStream packed = new ByteArrayInputStream(archive.store().read(file()));
                InputStream unpacked = new GZIPInputStream(packed)) {
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(unpacked.readAllBytes()));
            String position = new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
            List<State> states = new ArrayList<>();
            while (in.available() > 0) {
                states.add(new State(
                        in.readNBytes(in.readInt()),
                        in.readBoolean() ? in.readNBytes(in.readInt()) : null,
                        in.readLong()));
            }
            return new Content(position, states);
        } catch (BackupStore.Unavailable e) {
            throw e;
        } catch (IOException e) {
            throw new IOException(location() + " is damaged", e);
        }
    }
}
