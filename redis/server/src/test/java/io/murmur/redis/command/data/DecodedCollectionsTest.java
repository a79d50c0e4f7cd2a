package io.murmur.redis.command.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.redis.value.HashFields;
import io.murmur.redis.value.Word;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class DecodedCollectionsTest {

    private static final CollectionKeys.Reading<HashFields> READING = HashFields::of;

    private final DecodedCollections decoded = new DecodedCollections();

    private static Word word(String text) {
        return new Word(text.getBytes(StandardCharsets.UTF_8));
    }

    private static HashFields large() {
        HashFields hash = new HashFields();
        for (int field = 0; field < 200; field++) {
            hash.put(word("field" + field), new byte[10], Cell.NEVER);
        }
        return hash;
    }

    private static Cell.Live cell(HashFields hash) {
        return new Cell.Live(new Version(1, new NodeId(0, 1)), Cell.NEVER, hash.value());
    }

    @Test
    void whatACommandHasLeftIsThereForTheNextOneAlone() {
        HashFields hash = large();
        Cell.Live cell = cell(hash);
        decoded.keep(READING, cell, hash);

        assertSame(hash, decoded.take(READING, cell, 0));
        assertNotSame(hash, decoded.take(READING, cell, 0));
    }

    /** An operation is applied once more to what was there before, when somebody else was quicker. */
    @Test
    void theValueOfBeforeIsAsItWas() {
        HashFields hash = large();
        Cell.Live before = cell(hash);
        decoded.keep(READING, before, hash);
        HashFields changing = decoded.take(READING, before, 0);
        changing.put(word("new"), new byte[10], Cell.NEVER);
        Cell.Live after = cell(changing);
        decoded.keep(READING, after, changing);

        assertNull(decoded.take(READING, before, 0).get(word("new")));
        assertEquals(201, decoded.take(READING, after, 0).size());
    }

    @Test
    void aChangeThatWasNotWrittenIsForgotten() {
        HashFields hash = large();
        Cell.Live cell = cell(hash);
        hash.remove(word("field0"));
        decoded.keep(READING, cell, hash);

        assertEquals(200, decoded.take(READING, cell, 0).size());
    }

    @Test
    void fieldsThatExpireAreGoneWhenTheyHave() {
        HashFields hash = large();
        hash.put(word("mortal"), new byte[10], 1000);
        Cell.Live cell = cell(hash);
        decoded.keep(READING, cell, hash);

        assertEquals(201, decoded.take(READING, cell, 999).size());
        assertEquals(200, decoded.take(READING, cell, 1000).size());
    }
}
