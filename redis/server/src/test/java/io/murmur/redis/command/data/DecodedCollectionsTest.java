package io.murmur.redis.command.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.redis.value.BinaryString;
import io.murmur.redis.value.HashFields;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class DecodedCollectionsTest {

    private static final CollectionAccessor.Decoder<HashFields> DECODER = HashFields::of;

    private final DecodedCollections decoded = new DecodedCollections();

    private static BinaryString word(String text) {
        return new BinaryString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static HashFields large() {
        HashFields hash = new HashFields();
        for (int field = 0; field < 200; field++) {
            hash.put(word("field" + field), new byte[10], Cell.NEVER);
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

        assertSame(hash, decoded.take(DECODER, cell, 0));
        assertNotSame(hash, decoded.take(DECODER, cell, 0));
    }

    /** After a conflict, an operation may be applied to the previous value again. */
    @Test
    void updateDoesNotAffectPreviousValue() {
        HashFields hash = large();
        Cell.Live before = cell(hash);
        decoded.store(DECODER, before, hash);
        HashFields changing = decoded.take(DECODER, before, 0);
        changing.put(word("new"), new byte[10], Cell.NEVER);
        Cell.Live after = cell(changing);
        decoded.store(DECODER, after, changing);

        assertNull(decoded.take(DECODER, before, 0).get(word("new")));
        assertEquals(201, decoded.take(DECODER, after, 0).size());
    }

    @Test
    void doesNotCacheUnwrittenChanges() {
        HashFields hash = large();
        Cell.Live cell = cell(hash);
        hash.remove(word("field0"));
        decoded.store(DECODER, cell, hash);

        assertEquals(200, decoded.take(DECODER, cell, 0).size());
    }

    @Test
    void neverReturnsExpiredFields() {
        HashFields hash = large();
        hash.put(word("mortal"), new byte[10], 1000);
        Cell.Live cell = cell(hash);
        decoded.store(DECODER, cell, hash);

        assertEquals(201, decoded.take(DECODER, cell, 999).size());
        assertEquals(200, decoded.take(DECODER, cell, 1000).size());
    }
}
