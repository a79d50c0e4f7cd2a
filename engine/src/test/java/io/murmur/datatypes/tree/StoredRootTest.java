package io.murmur.datatypes.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.TypedValue;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StoredRootTest {

    private static final int SIZE = 100;

    private final TreeFixture fixture = new TreeFixture(TreeShape.TINY);

    StoredRootTest() {
        fixture.fill(SIZE, (tree, i) -> tree.append(TreeFixture.key(i), new byte[i % 40]));
    }

    private static List<TreeEntry> readAll(TypedValue root, PageContext pages) {
        return Root.decode(root, pages).tree(0).range(0, SIZE);
    }

    @Test
    void malformedPageHasASize() {
        PageName name = new PageName(TreeFixture.ID, 0, 0);
        for (byte[] content : new byte[][] {{}, {Page.BRANCH}, {Page.LEAF, -1}, {Page.LEAF, -1, -1, -1, -1, 7}}) {
            assertThat(new Page(name, content).heapBytes()).isEqualTo(content.length);
        }
    }

    @Test
    void reportsEachDamagedOrMissingPage() {
        Map<PageName, byte[]> pages = fixture.disk().pages();
        assertThat(pages).hasSizeGreaterThan(SIZE / 2);
        new LinkedHashMap<>(pages).forEach((name, content) -> {
            byte[] damaged = content.clone();
            damaged[damaged.length / 2] ^= 1;
            pages.put(name, damaged);
            assertThatThrownBy(() -> readAll(fixture.root(), fixture.disk()))
                    .isInstanceOf(DamagedCollectionException.class)
                    .hasMessageContaining(name.toString());
            pages.remove(name);
            assertThatThrownBy(() -> readAll(fixture.root(), fixture.disk()))
                    .isInstanceOfSatisfying(
                            MissingPages.class, e -> assertThat(e.names()).containsExactly(name));
            pages.put(name, content);
        });
    }

    @Test
    void rejectsTruncatedRoot() {
        fixture.change(tree -> tree.put(TreeFixture.key(0), new byte[50]));
        for (int length = 0; length < fixture.root().length(); length++) {
            TypedValue truncated =
                    fixture.root().withBytes(Arrays.copyOf(fixture.root().bytes(), length));
            assertThatThrownBy(() -> Root.decode(truncated, fixture.disk()))
                    .isInstanceOf(DamagedCollectionException.class);
        }
    }

    @Test
    void copyUsesTheSamePagesUnderAnotherId() {
        fixture.change(tree -> tree.put(TreeFixture.key(0), new byte[50]));
        CollectionId id = new CollectionId(7, -1, -2);
        MemoryPages copies = new MemoryPages(TreeShape.DEFAULT, () -> id);
        fixture.disk().pages().forEach((name, content) -> copies.add(new Page(name.withCollection(id), content)));

        assertThat(readAll(StoredRoot.of(fixture.root()).withId(id), copies))
                .usingRecursiveComparison()
                .isEqualTo(readAll(fixture.root(), fixture.disk()));
    }

    @Test
    void droppingInlinePagesIsNotAChange() {
        StoredRoot original = StoredRoot.of(fixture.root());
        fixture.change(tree -> tree.put(TreeFixture.key(0), new byte[50]));
        StoredRoot changed = StoredRoot.of(fixture.root());
        StoredRoot flushed = StoredRoot.of(changed.without(name -> true));

        assertThat(changed.inlinePages())
                .isNotEmpty()
                .allMatch(page -> page.name().number() >= original.nextPageNumber());
        assertThat(flushed.inlineBytes()).isZero();
        assertThat(flushed.without(name -> true))
                .isEqualTo(changed.without(name -> true))
                .isNotEqualTo(original.without(name -> true));
    }

    @Test
    void fallbackIsIndependentOfTheInlinePages() {
        fixture.change(tree -> tree.put(TreeFixture.key(0), new byte[50]));
        StoredRoot plain = StoredRoot.of(fixture.root());
        byte[] fallback = {1, 2, 3};
        StoredRoot root = StoredRoot.of(plain.withFallback(fallback));

        assertThat(plain.fallback()).isNull();
        assertThat(root.inlineBytes()).isPositive().isEqualTo(plain.inlineBytes());
        assertThat(root.inlinePages()).hasSameSizeAs(plain.inlinePages());
        assertThat(StoredRoot.of(root.without(name -> true)).fallback()).isEqualTo(fallback);
        assertThat(root.withFallback(null)).isEqualTo(fixture.root());
    }

    @Test
    void pageNameSurvivesEncoding() {
        PageName name = new PageName(TreeFixture.ID, 1L << 40, -5);

        assertThat(PageName.read(ByteBuffer.wrap(name.bytes()))).isEqualTo(name);
    }
}
