package io.murmur.datatypes.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.TypedValue;
import io.murmur.model.TypedValue.Kind;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** Stores one tree as a node does: each operation decodes the root, fetches missing pages and runs again. */
final class TreeFixture {

    static final CollectionId ID = new CollectionId(16383, 1, 2);

    private final MemoryPages disk;
    private final MemoryPages cache;
    private TypedValue root;
    private int fetches;

    TreeFixture(TreeShape shape) {
        disk = new MemoryPages(shape, () -> ID);
        cache = new MemoryPages(shape, () -> ID);
        root = Root.create(Kind.PAGED_LIST, 1, disk).encode();
    }

    static byte[] key(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    TypedValue root() {
        return root;
    }

    MemoryPages disk() {
        return disk;
    }

    /** Returns the number of fetch rounds of the last operation, which started with an empty cache. */
    int fetches() {
        return fetches;
    }

    /** Returns the number of pages that the last operation fetched. */
    int pagesRead() {
        return cache.pages().size();
    }

    <T> T read(Function<PagedTree, T> reader) {
        return run(open -> reader.apply(open.tree(0)));
    }

    void change(Consumer<PagedTree> change) {
        root = run(open -> {
            change.accept(open.tree(0));
            return open.encode();
        });
    }

    private <T> T run(Function<Root, T> operation) {
        cache.pages().clear();
        for (fetches = 0; ; fetches++) {
            try {
                return operation.apply(Root.decode(root, cache));
            } catch (MissingPages e) {
                for (PageName name : e.names()) {
                    assertThat(cache.pages()
                                    .put(
                                            name,
                                            Objects.requireNonNull(disk.pages().get(name))))
                            .isNull();
                }
            }
        }
    }

    /** Appends entries in batches. No page is available meanwhile, so reading one back fails the test. */
    void fill(int count, BiConsumer<PagedTree, Integer> append) {
        Root open = Root.create(Kind.PAGED_LIST, 1, cache);
        for (int i = 0; i < count; i++) {
            append.accept(open.tree(0), i);
            if (i % 1000 == 999) {
                open.takePages().forEach(disk::add);
            }
        }
        root = disk.store(open.encode());
    }

    /** Moves the selected inline pages to the disk. */
    void flush(Predicate<PageName> isSelected) {
        StoredRoot stored = StoredRoot.of(root);
        stored.inlinePages().stream()
                .filter(page -> isSelected.test(page.name()))
                .forEach(disk::add);
        root = stored.without(disk.pages()::containsKey);
    }

    /** Deletes the pages that a walk does not list. */
    void sweep() {
        Set<PageName> reachable = new HashSet<>();
        PageWalk walk = StoredRoot.of(root).walk();
        while (!walk.isDone()) {
            for (PageName name : walk.next(3)) {
                assertThat(reachable.add(name)).isTrue();
                if (name.hasReferences()) {
                    walk.visit(name, Objects.requireNonNull(disk.pages().get(name)));
                }
            }
        }
        disk.pages().keySet().retainAll(reachable);
    }
}
