package io.murmur.redis.command.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.StoredCollection;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class DecodedCollectionsTest {

    private static final StoredCollection.Decoder<HashFields> DECODER = HashFields::of;
    private static final PageContext PAGES = new MemoryPages(TreeShape.DEFAULT, () -> new CollectionId(0, 0, 1));

    private final DecodedCollections decoded = new DecodedCollections();

    private static BinaryString word(String text) {
        return new BinaryString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static HashFields large() {
        HashFields hash = HashFields.empty(PAGES);
        for (int field = 0; field < 200; field++) {
            hash.put(word("field" + field), new byte[5], Cell.NEVER);
        }
        return hash;
    }

    private static Cell.Live cell(HashFields hash) {
        return new Cell.Live(new Version(1, new NodeId(0, 1)), Cell.NEVER, hash.encode());
    }

    @Test
    void takeRemovesCollectionFromCache() {
        HashFields hash = large();
        Cell.Live cell = cell(hash);
        decoded.store(DECODER, cell, hash);

        assertSame(hash, decoded.take(DECODER, cell, 0, PAGES));
        assertNotSame(hash, decoded.take(DECODER, cell, 0, PAGES));
    }

    /** After a conflict, an operation may be applied to the previous value again. */
    @Test
    void updateDoesNotAffectPreviousValue() {
        HashFields hash = large();
        Cell.Live before = cell(hash);
        decoded.store(DECODER, before, hash);
        HashFields changing = decoded.take(DECODER, before, 0, PAGES);
        changing.put(word("new"), new byte[5], Cell.NEVER);
        Cell.Live after = cell(changing);
        decoded.store(DECODER, after, changing);

        assertNull(decoded.take(DECODER, before, 0, PAGES).get(word("new")));
        assertEquals(201, decoded.take(DECODER, after, 0, PAGES).size());
    }

    @Test
    void doesNotCacheUnwrittenChanges() {
        HashFields hash = large();
        Cell.Live cell = cell(hash);
        hash.remove(word("field0"));
        decoded.store(DECODER, cell, hash);

        assertEquals(200, decoded.take(DECODER, cell, 0, PAGES).size());
    }

    @Test
    void neverReturnsExpiredFields() {
        HashFields hash = large();
        hash.put(word("mortal"), new byte[5], 1000);
        Cell.Live cell = cell(hash);
        decoded.store(DECODER, cell, hash);

        assertEquals(201, decoded.take(DECODER, cell, 999, PAGES).size());
        assertEquals(200, decoded.take(DECODER, cell, 1000, PAGES).size());
    }

    @Test
    void convertsCachedCollectionWithContextOfCurrentCommand() {
        HashFields hash = large();
        Cell.Live cell = cell(hash);
        decoded.store(DECODER, cell, hash);
        CollectionId id = new CollectionId(0, 0, 2);

        HashFields taken = decoded.take(DECODER, cell, 0, new MemoryPages(TreeShape.TINY, () -> id));

        assertEquals(id, StoredRoot.of(taken.encode()).id());
    }
}
