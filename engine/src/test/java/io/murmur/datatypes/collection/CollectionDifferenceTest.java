package io.murmur.datatypes.collection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.Root;
import io.murmur.datatypes.tree.TreeDifference;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.Version;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Keeps a copy up to date with only the differences between randomly changed versions. */
class CollectionDifferenceTest {
    private static final int VERSIONS = 60;

    private final Random random = new Random(1);
    private final MemoryPages pages = new MemoryPages(TreeShape.TINY, () -> new CollectionId(0, 0, 1));

    private Cell.Live store(StoredCollection collection) {
        return new Cell.Live(Version.ZERO, Cell.NEVER, pages.store(collection.encode()));
    }

    private CollectionDifference difference(Cell.Live before, Cell.Live after) {
        return new CollectionDifference(Root.decode(before.value(), pages), Root.decode(after.value(), pages));
    }

    private BinaryString randomWord() {
        return StoredKey.word(Integer.toString(random.nextInt(30)).repeat(random.nextBoolean() ? 1 : 15));
    }

    @Test
    void followsFieldsThatGainAndLoseTheirExpiry() {
        HashFields hash = HashFields.empty(pages);
        hash.put(StoredKey.word("first"), new byte[100], Cell.NEVER);
        Map<BinaryString, String> copy = fieldsOf(hash);
        Cell.Live before = store(hash);

        for (int version = 0; version < VERSIONS; version++) {
            hash = HashFields.of(before, 0, pages);
            for (int i = random.nextInt(10); i > 0; i--) {
                hash.remove(randomWord());
                hash.put(randomWord(), randomWord().bytes(), random.nextBoolean() ? Cell.NEVER : version + 1);
            }
            Map<BinaryString, String> expected = fieldsOf(hash);
            Cell.Live after = store(hash);
            CollectionDifference.NameChanges<HashFields.Field> changes =
                    difference(before, after).ofHashOrSet();
            changes.written().forEach((name, field) -> copy.put(name, describe(field)));
            changes.removed().forEach(copy::remove);
            assertThat(copy).isEqualTo(expected);
            before = after;
        }
    }

    private static Map<BinaryString, String> fieldsOf(HashFields hash) {
        Map<BinaryString, String> fields = new HashMap<>();
        hash.forEach((name, field) -> fields.put(name, describe(field)));
        return fields;
    }

    private static String describe(HashFields.Field field) {
        return new String(field.value(), UTF_8) + " until " + field.expiresAtMillis();
    }

    @Test
    void followsAListWithRepeatedElements() {
        List<BinaryString> copy = new ArrayList<>(Collections.nCopies(100, randomWord()));
        ElementList list = ElementList.empty(pages);
        list.insertAll(0, copy);
        Cell.Live before = store(list);

        for (int version = 0; version < VERSIONS; version++) {
            list = ElementList.of(before, 0, pages);
            int count = 1 + random.nextInt(20);
            list.insertAll(random.nextInt(101), Collections.nCopies(count, randomWord()));
            int from = random.nextInt(101);
            list.removeRange(from, from + count);
            list.set(random.nextInt(100), randomWord());
            Cell.Live after = store(list);
            for (TreeDifference.Splice splice :
                    difference(before, after).ofList().reversed()) {
                List<BinaryString> range =
                        copy.subList((int) splice.rank(), (int) (splice.rank() + splice.removedCount()));
                range.clear();
                splice.added().forEach(element -> range.add(new BinaryString(element)));
            }
            assertThat(copy).isEqualTo(ElementList.of(after, 0, pages).elements());
            before = after;
        }
    }

    @Test
    void followsAStringWhoseBlocksReturnToZero() {
        byte[] copy = new byte[1001];
        StringValue string = StringValue.of(null, pages);
        string.extendTo(copy.length);
        Cell.Live before = store(string);

        for (int version = 0; version < VERSIONS; version++) {
            int offset = random.nextInt(copy.length);
            byte[] bytes = new byte[Math.min(random.nextInt(300), copy.length - offset)];
            if (random.nextBoolean()) {
                random.nextBytes(bytes);
            }
            string = StringValue.of(before, pages);
            string.write(offset, bytes);
            Cell.Live after = store(string);
            difference(before, after).ofString().forEach(ByteBuffer.wrap(copy)::put);
            assertThat(copy).isEqualTo(StringValue.of(after, pages).read(0, copy.length));
            before = after;
        }
    }
}
