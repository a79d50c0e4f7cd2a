package io.murmur.datatypes.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.murmur.model.TypedValue;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the pages read with an empty cache, and the bytes written and allocated, with the default shape. */
class TreeCostTest {

    private static final int OPERATIONS = 4000;
    private static final int KEYS = 50_000;
    private static final byte[] JOB = new byte[200];

    private final TreeFixture fixture = new TreeFixture(TreeShape.DEFAULT);

    /** Averages per operation. A new page counts twice in the bytes: inline, and as a cell. */
    private record Cost(double pagesRead, double pagesWritten, long bytesWritten) {}

    private Cost measure(BiConsumer<PagedTree, Integer> operation) {
        double pagesRead = 0;
        double pagesWritten = 0;
        long bytes = 0;
        for (int i = 0; i < OPERATIONS; i++) {
            int index = i;
            fixture.change(tree -> operation.accept(tree, index));
            StoredRoot stored = StoredRoot.of(fixture.root());
            pagesRead += fixture.pagesRead();
            pagesWritten += stored.inlinePages().size();
            bytes += fixture.root().length() + stored.inlineBytes();
            fixture.flush(name -> true);
        }
        return new Cost(pagesRead / OPERATIONS, pagesWritten / OPERATIONS, bytes / OPERATIONS);
    }

    private void fillList(int size, byte[] value) {
        fixture.fill(size, (tree, i) -> tree.insert(i, value));
    }

    private long totalBytes() {
        return StoredRoot.of(fixture.root()).totalBytes();
    }

    @ParameterizedTest
    @CsvSource({"100, true", "100000, true", "100000, false"})
    void enqueueReadsNoPageAndWritesLittle(int size, boolean isAtEnd) {
        fillList(size, JOB);

        Cost cost = measure((tree, i) -> tree.insert(isAtEnd ? tree.size() : 0, JOB));

        assertThat(cost.pagesRead()).isZero();
        assertThat(cost.bytesWritten()).isLessThan(1050);
    }

    @ParameterizedTest
    @CsvSource({"100, 0, 2000", "1000000, 5, 2900"})
    @Tag("soak")
    void randomUpdatesShareTheirPageWrites(int size, double maxPagesRead, long maxBytes) {
        fixture.fill(size, (tree, i) -> tree.append(TreeFixture.key(i), TreeFixture.key(0)));
        int[] keys = new Random(1).ints(OPERATIONS, 0, size).toArray();

        Cost cost = measure((tree, i) -> tree.put(TreeFixture.key(keys[i]), TreeFixture.key(i)));

        assertThat(cost.pagesRead()).isLessThanOrEqualTo(maxPagesRead);
        assertThat(cost.pagesWritten()).isLessThan(0.08);
        assertThat(cost.bytesWritten()).isLessThan(maxBytes);
    }

    @Test
    void lookupDoesNotDecodeTheBufferedChanges() {
        fillWithBufferedChanges();
        TypedValue root = fixture.disk().store(fixture.root());
        List<byte[]> keys = changedKeys().subList(0, 100);
        List<byte @Nullable []> values = new ArrayList<>();
        Runnable lookups = () -> {
            values.clear();
            keys.forEach(
                    key -> values.add(Root.decode(root, fixture.disk()).tree(0).get(key)));
        };
        assertThat(allocatedBytes(lookups) / keys.size()).isLessThan(20_000);
        assertThat(values).containsExactlyElementsOf(keys);
    }

    @Test
    void changeCopiesTheInlinePagesOnce() {
        fillWithBufferedChanges();
        TypedValue root = fixture.root();
        assertThat(root.length()).isGreaterThan(100_000);
        Runnable change = () -> {
            Root open = Root.decode(root, fixture.disk());
            open.tree(0).append(TreeFixture.key(Long.MAX_VALUE), JOB);
            open.encode();
        };
        assertThat(allocatedBytes(change)).isLessThan(root.length() * 3L / 2);
    }

    /** Leaves changes in the branches of a large tree, and the pages that they have caused inline. */
    private void fillWithBufferedChanges() {
        fixture.fill(KEYS, (tree, i) -> tree.append(TreeFixture.key(i), TreeFixture.key(0)));
        fixture.change(tree -> {
            tree.prefetchRange(0, KEYS, false);
            changedKeys().forEach(key -> tree.put(key, key));
        });
    }

    private static List<byte[]> changedKeys() {
        return new Random(1).longs(8000, 0, KEYS).mapToObj(TreeFixture::key).toList();
    }

    /** Measures the second run of an action, because the first one loads classes. */
    private static long allocatedBytes(Runnable action) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        action.run();
        long before = threads.getCurrentThreadAllocatedBytes();
        action.run();
        return threads.getCurrentThreadAllocatedBytes() - before;
    }

    @Test
    void nextChangeShrinksALargerRootEvenIfItLeavesTheTreeAlone() {
        fixture.fill(KEYS, (tree, i) -> tree.append(TreeFixture.key(i), TreeFixture.key(0)));
        TypedValue stored = fixture.disk().store(fixture.root());
        Root larger = Root.decode(stored, new WithShape(fixture.disk(), TreeShape.DEFAULT.withLargerRoot()));
        changedKeys().subList(0, 200).forEach(key -> larger.tree(0).put(key, key));
        TypedValue intermediate = larger.encode();
        assertThat(StoredRoot.of(intermediate).inlineBytes()).isZero();

        TypedValue last = Root.decode(intermediate, fixture.disk()).encode();

        assertThat(last.length() - StoredRoot.of(last).inlineBytes()).isLessThan(intermediate.length() / 2);
    }

    private record WithShape(PageContext pages, TreeShape shape) implements PageContext {
        @Override
        public @Nullable Page page(PageName name) {
            return pages.page(name);
        }

        @Override
        public CollectionId newId() {
            return pages.newId();
        }
    }

    @Test
    void popsReleaseSpaceAndRarelyWritePages() {
        fillList(OPERATIONS + 500, JOB);

        assertThat(measure((tree, i) -> tree.removeRange(0, 1)).pagesWritten()).isLessThan(0.05);
        assertThat(totalBytes()).isLessThan(2L * 500 * JOB.length);
    }

    @Test
    void scatteredRemovalsMergePages() {
        fillList(50_000, new byte[8]);

        fixture.change(tree -> {
            tree.prefetchRange(0, tree.size(), false);
            for (int rank = 0; rank < 500; rank++) {
                tree.removeRange(rank, rank + 99);
            }
        });
        fixture.flush(name -> true);
        fixture.sweep();

        assertThat(fixture.disk().pages().size()).isLessThan(20);
    }

    @Test
    void rangeRemovalReadsOnlyItsBoundaries() {
        fillList(1_000_000, new byte[8]);

        fixture.change(tree -> tree.removeRange(10, tree.size() - 10));

        assertThat(fixture.pagesRead()).isLessThan(10);
        assertThat(totalBytes()).isLessThan(20_000);
    }

    @Test
    void readsOfManyEntriesNeedFewFetches() {
        int size = 5000;
        fixture.fill(size, (tree, i) -> tree.append(TreeFixture.key(i), new byte[1100]));
        List<byte[]> keys =
                new Random(1).longs(500, 0, size).mapToObj(TreeFixture::key).toList();

        fixture.read(tree -> tree.range(0, size));
        assertThat(fixture.fetches()).isEqualTo(3);

        fixture.read(tree -> {
            tree.prefetch(keys, true);
            return keys.stream().map(tree::get).toList();
        });
        assertThat(fixture.fetches()).isEqualTo(3);

        long bytes = fixture.read(tree -> {
            long sum = 0;
            for (Cursor cursor = tree.descending(size - 1); cursor.next(); ) {
                sum += cursor.value().length;
            }
            return sum;
        });
        assertThat(bytes).isEqualTo(size * 1100L);
        assertThat(fixture.fetches()).isLessThan(25);
    }
}
