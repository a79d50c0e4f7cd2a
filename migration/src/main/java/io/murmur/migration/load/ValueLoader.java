package io.murmur.migration.load;

import io.murmur.datatypes.collection.StringPages;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.redis.rdb.RedisValue;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.value.RdbValueConverter;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Converts Redis values and writes them to a cluster. Not thread-safe. All methods block. */
final class ValueLoader implements AutoCloseable {

    private static final PageContext PAGED_IF_LARGE = context(TreeShape.DEFAULT.flatBytes());
    private static final PageContext PAGED = context(0);

    private final BulkEntryWriter writer;
    private final Path tempFolder;
    private final boolean deletesExpired;

    /** The leading parts of the next value, or null if it has none. */
    private @Nullable CollectionMerger parts;

    private @Nullable CommandException partFailure;

    /**
     * Creates a loader.
     *
     * @param tempFolder a directory with space for the largest collection
     * @param deletesExpired whether a value that has expired deletes its key, instead of being ignored
     */
    ValueLoader(BulkEntryWriter writer, Path tempFolder, boolean deletesExpired) {
        this.writer = writer;
        this.tempFolder = tempFolder;
        this.deletesExpired = deletesExpired;
    }

    /** Returns a context with a placeholder id, which the writer replaces. */
    private static PageContext context(int flatBytes) {
        return new MemoryPages(TreeShape.DEFAULT.withFlatBytes(flatBytes), () -> new CollectionId(0, 0, 0));
    }

    /** Returns the size of a value or a part for a size limit, with its key. Returns 0 if it would not be stored. */
    static long bytesOf(Key key, RedisValue value) {
        try {
            return value.isEmptyCollection()
                    ? 0
                    : CacheSizeLimit.bytesOf(
                            key,
                            value instanceof RedisValue.Text text
                                    ? TypedValue.string(text.bytes())
                                    : RdbValueConverter.fromRedis(value, PAGED_IF_LARGE));
        } catch (CommandException e) {
            return 0;
        }
    }

    /** Adds a leading part of the next value. */
    void addPart(String cache, RedisValue part) throws IOException {
        if (parts == null) {
            parts = new CollectionMerger(tempFolder, PAGED);
        }
        try {
            parts.add(RdbValueConverter.fromRedis(inClusterTime(part, writer.leadMillis(cache)), PAGED));
        } catch (CommandException e) {
            partFailure = e;
        }
    }

    /**
     * Writes a value together with its leading parts, or reports it as rejected.
     *
     * @param expiresAtMillis the key's expiry time since the Unix epoch, or {@link RedisValue.Field#NEVER}
     */
    void write(String cache, byte[] key, RedisValue value, long expiresAtMillis)
            throws IOException, InterruptedException {
        long leadMillis = writer.leadMillis(cache);
        try {
            if (partFailure != null) {
                throw partFailure;
            }
            boolean isLive = expiresAtMillis > System.currentTimeMillis()
                    && store(cache, key, inClusterTime(value, leadMillis), inClusterTime(expiresAtMillis, leadMillis));
            if (!isLive && deletesExpired) {
                writer.delete(cache, key);
            }
        } catch (CommandException e) {
            writer.reject(cache, key, String.valueOf(e.getMessage()));
        }
        discardParts();
    }

    /** Writes a value whose times are in cluster time. Returns false instead if it has no live elements. */
    private boolean store(String cache, byte[] key, RedisValue value, long expiresAtMillis)
            throws IOException, InterruptedException {
        CollectionMerger merger = parts;
        if (value instanceof RedisValue.Text text && text.bytes().length > Limits.VALUE_CEILING_BYTES) {
            writer.upload(cache, key, upload -> new ExpiringValue(addPages(text, upload), expiresAtMillis));
        } else if (merger != null) {
            if (!value.isEmptyCollection()) {
                merger.add(RdbValueConverter.fromRedis(value, PAGED));
            }
            writer.upload(cache, key, upload -> ExpiringValue.of(merger.writeTo(upload), expiresAtMillis));
        } else if (value.isEmptyCollection()) {
            return false;
        } else {
            ExpiringValue stored =
                    ExpiringValue.of(RdbValueConverter.fromRedis(value, PAGED_IF_LARGE), expiresAtMillis);
            return writer.write(cache, key, stored.value(), stored.expiresAtMillis(), SavedPages.NONE);
        }
        return true;
    }

    /** Converts the expiry times of fields and members from Unix time. */
    private static RedisValue inClusterTime(RedisValue value, long leadMillis) {
        return switch (value) {
            case RedisValue.Fields hash
            when leadMillis != 0 ->
                new RedisValue.Fields(hash.fields().stream()
                        .map(field -> new RedisValue.Field(
                                field.name(), field.value(), inClusterTime(field.expiresAtMillis(), leadMillis)))
                        .toList());
            case RedisValue.Members set
            when leadMillis != 0 ->
                new RedisValue.Members(set.members().stream()
                        .map(member -> new RedisValue.Member(
                                member.member(), inClusterTime(member.expiresAtMillis(), leadMillis)))
                        .toList());
            default -> value;
        };
    }

    private static long inClusterTime(long unixMillis, long leadMillis) {
        return unixMillis == Cell.NEVER
                ? Cell.NEVER
                : Math.min(unixMillis, Cell.LATEST_EXPIRY - leadMillis) + leadMillis;
    }

    /** Adds the pages of a large string to an upload, and returns its root. */
    private static TypedValue addPages(RedisValue.Text text, CollectionUpload upload) throws InterruptedException {
        StringPages pages = new StringPages(text.bytes(), PAGED.shape(), PAGED.newId());
        while (pages.hasNext()) {
            for (Page page : pages.next()) {
                upload.add(page);
            }
        }
        return pages.root();
    }

    /** Discards the leading parts of the next value. */
    void discardParts() throws IOException {
        if (parts != null) {
            parts.close();
        }
        parts = null;
        partFailure = null;
    }

    @Override
    public void close() throws IOException {
        discardParts();
    }
}
