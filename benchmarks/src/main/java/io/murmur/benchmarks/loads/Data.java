package io.murmur.benchmarks.loads;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Strings;
import com.google.common.base.Verify;
import com.google.common.base.VerifyException;
import com.google.common.collect.Lists;
import io.murmur.benchmarks.driver.Zipf;
import io.murmur.fixtures.SampleValues;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Generates the keys, values and elements of a {@link Size}. A value starts with the number of its key and the stamp of
 * its write, so that a reader can check it. Thread-safe.
 */
final class Data {
    private static final int TEXT_BYTES = 1 << 20;
    private static final int MAX_ELEMENT_BYTES = 150;
    private static final int MAX_KEYS_IN_FLIGHT = 1_000;
    private static final int TENANTS = 5;

    private final Size size;
    private final @Nullable Zipf zipf;

    /** Values are random parts of this text, because nodes replicate a repeated value as a small delta. */
    private final String text;

    private final AtomicInteger newKeys;

    Data(Size size) {
        boolean isUniform = size.pattern() == Size.KeyPattern.UNIFORM;
        int length = TEXT_BYTES + size.maxValueBytes();
        this.size = size;
        this.zipf = isUniform ? null : new Zipf(size.keys());
        this.text = isUniform
                ? SampleValues.text(1, length)
                : new String(SampleValues.json(new SplittableRandom(1), length), ISO_8859_1);
        this.newKeys = new AtomicInteger(size.keys());
    }

    Size size() {
        return size;
    }

    /** Returns the number of clients for operations with many keys or elements, which limits their total. */
    int clientsFor(int keysPerOperation) {
        return Math.clamp(MAX_KEYS_IN_FLIGHT / keysPerOperation, 1, size.clients());
    }

    /** Returns a name that no other size uses. */
    String name(String purpose) {
        return purpose + "-" + size.name();
    }

    String key(int number) {
        return switch (size.pattern()) {
            case UNIFORM -> "key:" + Strings.padStart(String.valueOf(number), 12, '0');
            case SESSIONS -> "shop:eu-central:session:" + irregular(number);
            case TENANTS -> "{tenant-" + number % TENANTS + "}:report:" + irregular(number);
        };
    }

    /** Returns a unique name of varying length, which does not sort in the order of the numbers. */
    private static String irregular(int number) {
        long hash = number * 0x9E37_79B9_7F4A_7C15L;
        return Long.toHexString(hash >>> (hash & 31)) + "-" + number;
    }

    /** Chooses the number of a key. */
    int nextKey() {
        return zipf == null ? random(size.keys()) : zipf.next(ThreadLocalRandom.current());
    }

    /** Chooses the different keys of a batch. */
    List<Integer> nextBatch() {
        return IntStream.generate(this::nextKey)
                .distinct()
                .limit(size.batch())
                .boxed()
                .toList();
    }

    /** Returns a key number that has not been used before. */
    int newKey() {
        return newKeys.getAndIncrement();
    }

    /** Returns a new value for a key. */
    String value(int key, long stamp) {
        return value(key, stamp, valueBytes(key));
    }

    /** Returns a new value for an element of a collection, which is short even if the size has large values. */
    String element(int index, long stamp) {
        return value(index, stamp, elementBytes(index));
    }

    private String value(int number, long stamp, int length) {
        String header = number + "/" + stamp + " ";
        int from = random(TEXT_BYTES);
        return header + text.substring(from, from + length - header.length());
    }

    private int valueBytes(int key) {
        return size.minValueBytes() + Math.floorMod(key * 7919L, size.maxValueBytes() - size.minValueBytes() + 1);
    }

    private int elementBytes(int index) {
        return Math.min(valueBytes(index), MAX_ELEMENT_BYTES);
    }

    /** Throws unless this is a complete value of the key. */
    void verifyValue(int key, @Nullable Object value) {
        verify(key, valueBytes(key), value);
    }

    /** Throws unless this is a complete value of the element. */
    void verifyElement(int index, @Nullable Object value) {
        verify(index, elementBytes(index), value);
    }

    /** Throws unless this is a complete value of any element. */
    void verifyElement(@Nullable Object value) {
        String element = String.valueOf(value);
        Verify.verify(element.indexOf('/') > 0, "expected an element, but got %s", element);
        verifyElement(Integer.parseInt(element, 0, element.indexOf('/'), 10), element);
    }

    private static void verify(int number, int length, @Nullable Object value) {
        if (!(value instanceof String string && string.length() == length && string.startsWith(number + "/"))) {
            throw new VerifyException(
                    "expected %d bytes that start with %d/, but got %.60s".formatted(length, number, value));
        }
    }

    /** Returns the stamp of a value, or the number that a counter or a numeric reply holds. */
    static long stampOrNumber(@Nullable Object value) {
        String string = String.valueOf(value);
        int slash = string.indexOf('/');
        try {
            return slash < 0 ? Long.parseLong(string) : Long.parseLong(string, slash + 1, string.indexOf(' '), 10);
        } catch (NumberFormatException e) {
            throw new VerifyException("expected a written value, but got %.60s".formatted(string), e);
        }
    }

    /** Returns the key of one of the collections of a type. */
    String collection(String type, int number) {
        return name(type) + ":" + number;
    }

    /** Returns the keys of all collections of a type. */
    List<String> collections(String type) {
        return IntStream.range(0, size.collections())
                .mapToObj(number -> collection(type, number))
                .toList();
    }

    /** Chooses one of the collections of a type. */
    String nextCollection(String type) {
        return collection(type, random(size.collections()));
    }

    /** Chooses the index of an element. */
    int nextElement() {
        return random(size.elements());
    }

    /** Returns the name of a field or a member. */
    static String member(int index) {
        return "member:" + irregular(index);
    }

    /** Returns the numbers from 0 to {@code count - 1}, in batches that suit one request. */
    static List<List<Integer>> chunks(int count, int perChunk) {
        return Lists.partition(IntStream.range(0, count).boxed().toList(), perChunk);
    }

    static int random(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }
}
