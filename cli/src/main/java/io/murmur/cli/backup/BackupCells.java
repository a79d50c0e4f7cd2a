package io.murmur.cli.backup;

import io.murmur.datatypes.page.PageKeys;
import io.murmur.migration.load.SavedPages;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.protocol.wire.TagEnvelope;
import io.murmur.quorum.legacy.BackupValueResolver;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.BackupSsTables;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Reads the cells of a backup. Blocks. Not thread-safe. */
public final class BackupCells implements BackupValueResolver.Cells {

    private final BackupSsTables tables;

    public BackupCells(BackupSsTables tables) {
        this.tables = tables;
    }

    /** Receives the values of a backup. */
    public interface Visitor {
        void visit(Key key, Cell.Live value) throws IOException, InterruptedException;
    }

    /** Returns the pages of a cache in a backup. */
    public static SavedPages pages(BackupSsTables tables, String cache) {
        return name -> tables.get(PageKeys.of(cache, name)) instanceof Cell.Live live ? live.bytes() : null;
    }

    @Override
    public @Nullable Cell get(Key key) throws IOException {
        return tables.get(key);
    }

    /** Visits each key that has a value, even an expired one. A locked key has the value that its transaction left. */
    public void forEach(Visitor visitor) throws IOException, InterruptedException {
        tables.forEach(entry -> visit(entry, visitor));
    }

    /** Like {@link #forEach}, for one cache. */
    void forEachIn(String cache, Visitor visitor) throws IOException, InterruptedException {
        tables.forEachIn(cache, entry -> visit(entry, visitor));
    }

    private void visit(KeyedCell entry, Visitor visitor) throws IOException, InterruptedException {
        Cell.Live value = BackupValueResolver.of(entry.cell(), this);
        if (value != null) {
            visitor.visit(entry.key(), value);
        }
    }

    /** Returns whether none of a value's tags had been invalidated at the time of the backup. */
    public boolean hasValidTags(String cache, Cell.Live value) throws IOException {
        for (TagGeneration tag : TagEnvelope.tags(value)) {
            if (!TagRecord.matches(get(TagRecord.key(cache, tag.tag())), tag)) {
                return false;
            }
        }
        return true;
    }
}
