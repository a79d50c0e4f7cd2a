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
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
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
 * @param completeUntil the time of the {@linkplain RecoveryPoint cut} that this segment completes, or else the Unix epoch
 * @param startsSnapshot whether this segment starts a full snapshot, which supersedes all earlier data
 */
public record ChangeSegment(
        ChangeArchive archive, long number, Instant savedAt, Instant completeUntil, boolean startsSnapshot) {

    static final String SUFFIX = ".gz";

    private static final int FORMAT = 4;

    /** The format of 0.3.0 and 0.4.0, which has no {@link History}. */
    private static final int FORMAT_3 = 3;

    private static final Pattern NAME = Pattern.compile("(\\d{12})-(\\d{1,15})-(\\d{1,15})(-all)?\\.gz");

    /**
     * The archived state of one key.
     *
     * @param value the value, in a {@link io.murmur.protocol.wire.TagEnvelope} if it has tags, or null if
     *     the key was removed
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
     * @param history null in format 3
     */
    record Content(
            String position,
            Collection<State> states,
            List<Page> pages,
            @Nullable History history) {}

    /**
     * The tags and the cut of a segment.
     *
     * @param lastSegments see {@link Cut}; empty if the segment completes no cut
     * @param usesTags whether the archive has seen a tag since its last snapshot started
     */
    record History(Map<String, Long> lastSegments, boolean usesTags, List<State> tagRecords) {}

    /**
     * A {@linkplain RecoveryPoint cut}.
     *
     * @param lastSegments for each cache whose state at the cut is known, the number of the segment that completes it
     */
    record Cut(Instant time, Map<String, Long> lastSegments) {}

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
            write(out, Objects.requireNonNull(content.history));
            write(out, content.position.getBytes(StandardCharsets.UTF_8));
            out.writeInt(content.pages.size());
            for (Page page : content.pages) {
                out.write(page.name().bytes());
                write(out, page.content());
            }
            for (State state : content.states) {
                write(out, state);
            }
        }
        archive.store().write(file(), compressed.toByteArray());
    }

    private static void write(DataOutputStream out, History history) throws IOException {
        out.writeInt(history.lastSegments.size());
        for (Map.Entry<String, Long> last : history.lastSegments.entrySet()) {
            out.writeUTF(last.getKey());
            out.writeLong(last.getValue());
        }
        out.writeBoolean(history.usesTags);
        out.writeInt(history.tagRecords.size());
        for (State state : history.tagRecords) {
            write(out, state);
        }
    }

    private static History readHistory(DataInputStream in) throws IOException {
        Map<String, Long> lastSegments = new HashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            lastSegments.put(in.readUTF(), in.readLong());
        }
        boolean usesTags = in.readBoolean();
        List<State> tagRecords = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            tagRecords.add(readState(in));
        }
        return new History(lastSegments, usesTags, tagRecords);
    }

    private static void write(DataOutputStream out, State state) throws IOException {
        write(out, state.key);
        out.writeBoolean(state.value != null);
        if (state.value != null) {
            out.writeByte(state.value.kindCode());
            write(out, state.value.bytes());
        }
        out.writeLong(state.expiresAtMillis);
    }

    private static State readState(DataInputStream in) throws IOException {
        return new State(
                in.readNBytes(in.readInt()),
                in.readBoolean() ? TypedValue.of(in.readByte(), in.readNBytes(in.readInt())) : null,
                in.readLong());
    }

    /** Returns whether this segment was written by 0.3.0 or 0.4.0. Blocks. */
    public boolean hasFormat3() throws IOException {
        return read().history() == null;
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
            if (format == FORMAT || format == FORMAT_3) {
                History history = format == FORMAT ? readHistory(in) : null;
                String position = new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
                List<Page> pages = new ArrayList<>();
                for (int left = in.readInt(); left > 0; left--) {
                    pages.add(new Page(
                            PageName.read(ByteBuffer.wrap(in.readNBytes(PageName.BYTES))),
                            in.readNBytes(in.readInt())));
                }
                List<State> states = new ArrayList<>();
                while (in.available() > 0) {
                    states.add(readState(in));
                }
                return new Content(position, states, pages, history);
            }
        } catch (StoreUnavailableException | BackupStore.Modified e) {
            throw e;
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(location() + " is damaged", e);
        }
        throw new IOException(
                location() + " has format " + format + ", but this build reads only formats " + FORMAT_3 + " and "
                        + FORMAT + "; use the build that wrote it, which is " + (format > FORMAT ? "newer" : "older"));
    }
}
