package io.murmur.datatypes.collection;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares strings with tiny pages against a byte array, and counts what writes cost with the default pages. */
final class StringValueTest {

    private static final int STEPS = Integer.getInteger("steps", 1500);
    private static final CollectionId ID = new CollectionId(0, 0, 1);

    private final Random random = new Random(1);
    private final MemoryPages stored = new MemoryPages(TreeShape.DEFAULT, () -> ID);
    private TypedValue value = TypedValue.string(new byte[0]);
    private long writtenBytes;

    /** Returns random bytes, or a run of zeros or ones with a few exceptions. */
    private byte[] content(int length) {
        byte[] bytes = new byte[length];
        if (random.nextBoolean()) {
            random.nextBytes(bytes);
        } else if (length > 0) {
            Arrays.fill(bytes, (byte) -random.nextInt(2));
            random.ints(random.nextInt(4), 0, length).forEach(index -> bytes[index] = (byte) random.nextInt());
        }
        return bytes;
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 3000, 40_000})
    void matchesModel(int maxOffset) {
        StoredKey<StringValue> key = new StoredKey<>((cell, nowMillis, pages) -> StringValue.of(cell, pages));
        byte[] model = {};
        for (int step = 0; step < STEPS; step++) {
            byte[] part = content(random.nextInt(random.nextInt(8) == 0 ? 700 : 6));
            int offset = random.nextInt(10) == 0 ? model.length : random.nextInt(1 + maxOffset * step / STEPS);
            model = Arrays.copyOf(model, Math.max(model.length, offset + part.length));
            System.arraycopy(part, 0, model, offset, part.length);
            key.run(string -> string.write(offset, part));

            byte[] expected = model;
            int from = random.nextInt(model.length + 1);
            int to = from + random.nextInt(random.nextBoolean() ? 9 : 900);
            assertArrayEquals(Arrays.copyOfRange(model, from, to), key.apply(string -> string.read(from, to)));
            int skipped = key.apply(string -> string.skipZeros(from));
            assertArrayEquals(new byte[skipped - from], Arrays.copyOfRange(model, from, skipped));
            if (step % 50 == 0) {
                key.run(string -> assertArrayEquals(expected, string.read(0, string.size())));
            }
        }
        assertTrue(key.fetches() > STEPS);
    }

    @Test
    void batchesOfPagesMakeUpTheString() {
        byte[] whole = Bytes.concat(IntStream.range(0, 40)
                .mapToObj(i -> content(random.nextInt(100_000)))
                .toArray(byte[][]::new));
        StringPages pages = new StringPages(whole, TreeShape.DEFAULT, ID);
        while (pages.hasNext()) {
            pages.next().forEach(stored::add);
        }
        StringValue string = StringValue.decode(pages.root(), stored);
        assertArrayEquals(whole, string.read(0, string.size()));
    }

    @Test
    void doesNotModifyTheFlatValueThatItHasDecodedOrEncoded() {
        TypedValue original = TypedValue.string(new byte[2]);
        StringValue string = StringValue.decode(original, stored);
        string.write(0, new byte[] {1});
        TypedValue first = string.encode();
        string.write(1, new byte[] {2});

        assertArrayEquals(new byte[2], original.bytes());
        assertArrayEquals(new byte[] {1, 0}, first.bytes());
    }

    @Test
    void staysFlatIfTheShapeSaysSo() {
        StringValue string = StringValue.of(null, new MemoryPages(TreeShape.TINY.withFlatStrings(), () -> ID));
        string.write(100_000, new byte[1]);
        assertFalse(string.encode().isPaged());
        assertEquals(Limits.VALUE_CEILING_BYTES, string.maxSize());
    }

    /** Commits a write, and counts the bytes of the new root with its inline pages. */
    private void write(int offset, byte[] part) {
        StringValue string = StringValue.decode(value, stored);
        string.write(offset, part);
        value = string.encode();
        writtenBytes += value.length();
        value = value.isPaged() ? stored.store(value) : value;
    }

    @Test
    @Tag("soak")
    void smallWritesCostAboutOnePage() {
        byte[] dense = new byte[1 << 20];
        random.nextBytes(dense);
        write(0, dense);
        writtenBytes = 0;
        int writes = 20_000;
        for (int step = 0; step < writes; step++) {
            write(random.nextInt(dense.length), new byte[] {(byte) step});
        }
        assertTrue(writtenBytes / writes < 2500, writtenBytes / writes + " bytes per write");
        assertTrue(value.totalBytes() < 1.25 * dense.length, value.totalBytes() + " bytes stored");
    }

    @Test
    void sparseStringStoresOnlyItsData() {
        int writes = 2000;
        random.ints(writes, 0, Limits.STRING_CEILING_BYTES).forEach(offset -> write(offset, new byte[] {1}));
        assertTrue(value.totalBytes() < 12L * writes, value.totalBytes() + " bytes stored");
    }
}
