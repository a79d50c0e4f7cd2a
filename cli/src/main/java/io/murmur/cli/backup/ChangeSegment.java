package io.murmur.cli.backup;

import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.TypedValue;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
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
 * An immutable file of a {@link ChangeArchive}. It contains a change-feed position and the latest state of each key
 * that changed since the previous segment. The content is gzipped, and the gzip checksum detects corruption. The
 * metadata is encoded in the file name.
 *
 * @param number the consecutive sequence number
 * @param savedAt the time of writing; no change in the segment is newer
 * @param completeUntil this and the earlier segments contain all changes up to this time; the Unix epoch while a
 *     snapshot is incomplete
 * @param startsSnapshot whether this segment starts a full snapshot, which supersedes all earlier data
 */
public record ChangeSegment(
        ChangeArchive archive, long number, Instant savedAt, Instant completeUntil, boolean startsSnapshot) {

    static final String SUFFIX = ".gz";

    private static final int FORMAT = 3;

    private static final Pattern NAME = Pattern.compile("(\\d{12})-(\\d{1,15})-(\\d{1,15})(-all)?\\.gz");

    /**
     * The archived state of one key.
     *
     * @param value the value, or null if the key was removed
     */
    record State(byte[] key, @Nullable TypedValue value, long expiresAtMillis) {

        /** Returns the value if it is the root of a paged collection, and otherwise null. */
        @Nullable
        StoredRoot root() {
            return value != null && value.isPaged() ? StoredRoot.of(value) : null;
        }
    }

    /**
     * The content of a segment.
     *
     * @param pages the new pages of the roots in this or a later segment, children before their parents
     */
    record Content(String position, Collection<State> states, List<Page> pages) {}

    static Optional<ChangeSegment> parseName(ChangeArchive archive, String name) {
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

    /** Returns the segment's full path or URL. */
    String location() {
        return archive.store().locate(file());
    }

    /** Returns the segment's path within the store. */
    String file() {
        return archive.nameOf(name());
    }

    /** Returns the segment's file name. */
    String name() {
        return String.format(
                Locale.ROOT,
                "%012d-%d-%d%s%s",
                number,
                savedAt.toEpochMilli(),
                completeUntil.toEpochMilli(),
                startsSnapshot ? "-all" : "",
                SUFFIX);
    }

    void write(Content content) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(new GZIPOutputStream(compressed)))) {
            out.writeByte(FORMAT);
            write(out, content.position.getBytes(StandardCharsets.UTF_8));
            out.writeInt(content.pages.size());
            for (Page page : content.pages) {
                out.write(page.name().bytes());
                write(out, page.content());
            }
            for (State state : content.states) {
                write(out, state.key);
                out.writeBoolean(state.value != null);
                if (state.value != null) {
                    out.writeByte(state.value.kindCode());
                    write(out, state.value.bytes());
                }
                out.writeLong(state.expiresAtMillis);
            }
        }
        archive.store().write(file(), compressed.toByteArray());
    }

    private static void write(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /**
     * Reads the segment's content.
     *
     * @throws IOException if the file is damaged or has another format
     */
    Content read() throws IOException {
        int format;
        try (InputStream compressed = new ByteArrayInputStream(archive.store().read(file()));
                InputStream decompressed = new GZIPInputStream(compressed)) {
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(decompressed.readAllBytes()));
            format = in.readUnsignedByte();
            if (format == FORMAT) {
                String position = new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
                List<Page> pages = new ArrayList<>();
                for (int left = in.readInt(); left > 0; left--) {
                    pages.add(new Page(
                            PageName.read(ByteBuffer.wrap(in.readNBytes(PageName.BYTES))),
                            in.readNBytes(in.readInt())));
                }
                List<State> states = new ArrayList<>();
                while (in.available() > 0) {
                    states.add(new State(
                            in.readNBytes(in.readInt()),
                            in.readBoolean() ? TypedValue.of(in.readByte(), in.readNBytes(in.readInt())) : null,
                            in.readLong()));
                }
                return new Content(position, states, pages);
            }
        } catch (BackupStore.Unavailable | BackupStore.Modified e) {
            throw e;
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(location() + " is damaged", e);
        }
        throw new IOException(location() + " has format " + format + ", but this build reads only format " + FORMAT
                + "; use the build that wrote it, which is " + (format > FORMAT ? "newer" : "older"));
    }
}
