package io.murmur.datatypes.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares trees with tiny pages to a list, with a cold cache, partial flushes and immediate sweeps. */
class PagedTreeTest {

    private static final int STEPS = 120;
    private static final Comparator<TreeEntry> BY_KEY = Comparator.comparing(TreeEntry::key, Arrays::compareUnsigned);

    @Property(tries = 6, seed = "1", shrinking = ShrinkingMode.OFF)
    void keyedTreeMatchesTheModel(@ForAll long seed) {
        Random random = new Random(seed);
        check(random, model -> keyedOperation(random, model));
    }

    @Property(tries = 6, seed = "1", shrinking = ShrinkingMode.OFF)
    void positionalTreeMatchesTheModel(@ForAll long seed) {
        Random random = new Random(seed);
        check(random, model -> positionalOperation(random, model));
    }

    /** Runs batches of operations. The generator changes the model, and returns the same change for the tree. */
    private static void check(Random random, Function<List<TreeEntry>, Consumer<PagedTree>> generator) {
        TreeFixture fixture = new TreeFixture(TreeShape.TINY);
        List<TreeEntry> model = new ArrayList<>();
        int operationsPerRangeRemoval = 8 << random.nextInt(6);
        for (int step = 0; step < STEPS; step++) {
            List<Consumer<PagedTree>> batch = new ArrayList<>();
            for (int i = random.nextInt(random.nextInt(20) == 0 ? 150 : 4); i >= 0; i--) {
                batch.add(
                        random.nextInt(operationsPerRangeRemoval) == 0
                                ? rangeRemoval(random, model)
                                : generator.apply(model));
            }
            Root warm = Root.decode(fixture.root(), fixture.disk());
            batch.forEach(operation -> operation.accept(warm.tree(0)));
            fixture.change(tree -> batch.forEach(operation -> operation.accept(tree)));

            assertThat(warm.encode())
                    .as("the encoding with all pages in memory")
                    .isEqualTo(fixture.root());
            assertSameEntries(warm.tree(0).range(0, warm.tree(0).size()), model);
            fixture.flush(name -> random.nextInt(4) > 0);
            fixture.sweep();
            checkSizes(fixture);
            int from = random.nextInt(model.size() + 1);
            assertSameEntries(fixture.read(tree -> tree.range(from, tree.size())), model.subList(from, model.size()));
        }
        assertSameEntries(fixture.read(tree -> drain(tree.ascending(0))), model);
        assertSameEntries(fixture.read(tree -> drain(tree.descending(tree.size() - 1))), model.reversed());
    }

    private static void checkSizes(TreeFixture fixture) {
        StoredRoot stored = StoredRoot.of(fixture.root());
        long rootBytes = fixture.root().length() - stored.inlineBytes();
        long bytes = rootBytes
                + fixture.disk().pages().values().stream()
                        .mapToLong(page -> page.length)
                        .sum()
                + stored.inlinePages().stream()
                        .mapToLong(page -> page.content().length)
                        .sum();
        assertThat(bytes - stored.totalBytes()).as("uncounted length fields").isBetween(4L, 7L);
        assertThat(rootBytes).isLessThan(600);
    }

    private static Consumer<PagedTree> keyedOperation(Random random, List<TreeEntry> model) {
        byte[] key = model.isEmpty() || random.nextInt(3) > 0
                ? bytes(random)
                : model.get(random.nextInt(model.size())).key();
        TreeEntry entry = new TreeEntry(key, bytes(random));
        int rank = Collections.binarySearch(model, entry, BY_KEY);
        if (rank < 0 && !model.isEmpty() && random.nextInt(4) == 0) {
            byte[] oldKey = model.remove(rankUpTo(random, model.size() - 1)).key();
            model.add(-Collections.binarySearch(model, entry, BY_KEY) - 1, entry);
            return tree -> tree.replace(oldKey, key, entry.value());
        }
        byte[] previous = rank >= 0 ? model.remove(rank).value() : null;
        boolean isPut = random.nextInt(4) > 0;
        if (isPut) {
            model.add(rank >= 0 ? rank : -rank - 1, entry);
        }
        return tree -> {
            assertThat(tree.rank(key)).isEqualTo(rank);
            assertThat(tree.get(key)).isEqualTo(previous);
            assertThat(isPut ? !tree.put(key, entry.value()) : tree.remove(key)).isEqualTo(rank >= 0);
        };
    }

    private static Consumer<PagedTree> positionalOperation(Random random, List<TreeEntry> model) {
        TreeEntry entry = new TreeEntry(new byte[0], bytes(random));
        if (model.isEmpty() || random.nextInt(5) > 1) {
            int rank = rankUpTo(random, model.size());
            model.add(rank, entry);
            return tree -> tree.insert(rank, entry.value());
        }
        int rank = rankUpTo(random, model.size() - 1);
        if (random.nextBoolean()) {
            model.set(rank, entry);
            return tree -> tree.set(rank, entry.value());
        }
        byte[] removed = model.remove(rank).value();
        return tree -> {
            assertThat(tree.valueAt(rank)).isEqualTo(removed);
            tree.removeRange(rank, rank + 1);
        };
    }

    private static Consumer<PagedTree> rangeRemoval(Random random, List<TreeEntry> model) {
        int length = random.nextInt(model.size() + 1);
        int from = rankUpTo(random, model.size() - length);
        model.subList(from, from + length).clear();
        return tree -> tree.removeRange(from, from + length);
    }

    /** Returns either end or a rank between them, with equal probability. */
    private static int rankUpTo(Random random, int max) {
        return Math.clamp(random.nextInt(-max, 2 * max + 1), 0, max);
    }

    /** Returns bytes that often share a prefix, and are sometimes empty or larger than a page. */
    private static byte[] bytes(Random random) {
        byte[] bytes = new byte[random.nextInt(random.nextInt(10) == 0 ? 100 : 9)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) random.nextInt(-2, 2);
        }
        return bytes;
    }

    private static List<TreeEntry> drain(Cursor cursor) {
        List<TreeEntry> entries = new ArrayList<>();
        while (cursor.next()) {
            entries.add(new TreeEntry(cursor.key(), cursor.value()));
        }
        return entries;
    }

    private static void assertSameEntries(List<TreeEntry> actual, List<TreeEntry> expected) {
        int mismatch = Arrays.mismatch(
                actual.toArray(TreeEntry[]::new),
                expected.toArray(TreeEntry[]::new),
                BY_KEY.thenComparing(TreeEntry::value, Arrays::compare));
        assertThat(mismatch).as("the first rank that differs").isEqualTo(-1);
    }

    @Test
    @Tag("random")
    void matchesTheModelUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(20), seed -> {
            keyedTreeMatchesTheModel(seed);
            positionalTreeMatchesTheModel(seed);
        });
    }
}
