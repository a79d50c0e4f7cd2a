package io.murmur.datatypes.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.PageWalk;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that sweeping deletes all garbage and nothing else, even if requests fail or pages are lost. */
class CollectionSweepTest {
    private static final Key KEY = Key.of("default", "key");
    private static final CollectionId ID = new CollectionId(KEY.slot(), 1, 1);
    private static final Key OWNER = PageKeys.owner(KEY.cache(), ID);
    private static final int FIELDS = 40;

    private final SingleReplica node = new SingleReplica();
    private final MemoryPages allPages = new MemoryPages(TreeShape.TINY, () -> ID);
    private final CollectionSweep sweep = new CollectionSweep(node.store(), node.storage(), OWNER, ID);

    CollectionSweepTest() {
        node.update(OWNER, new OwnerRecord.Create(KEY, Duration.ZERO));
        writeFields(FIELDS);
    }

    private Cell.Live cell() {
        return Objects.requireNonNull(node.cells().get(KEY));
    }

    /** Writes the first fields of the hash, and stores the new pages. */
    private void writeFields(int count) {
        HashFields hash = HashFields.of(node.cells().get(KEY), node.wallMillis(), allPages);
        for (int i = 0; i < count; i++) {
            hash.put(new BinaryString(new byte[] {(byte) i}), new byte[30], Cell.NEVER);
        }
        TypedValue root = hash.encode();
        for (Page page : StoredRoot.of(root).inlinePages()) {
            node.put(PageKeys.of(KEY.cache(), page.name()), TypedValue.string(page.content()), Cell.NEVER);
            sweep.onWrite(page.name());
        }
        node.put(KEY, allPages.store(root), Cell.NEVER);
    }

    private Set<PageName> storedPages() {
        return node.cells().keySet().stream()
                .flatMap(key -> Stream.ofNullable(PageKeys.nameOf(key)))
                .collect(Collectors.toSet());
    }

    private Set<PageName> reachablePages() {
        Set<PageName> reachable = new HashSet<>();
        PageWalk walk = StoredRoot.of(cell().value()).walk();
        while (!walk.isDone()) {
            PageName name = walk.next(1).getFirst();
            reachable.add(name);
            walk.visit(name, Objects.requireNonNull(allPages.pages().get(name)));
        }
        return reachable;
    }

    private void loseNewestBranch() {
        PageName lost = reachablePages().stream()
                .filter(PageName::hasReferences)
                .max(Comparator.comparingLong(PageName::number))
                .orElseThrow();
        node.cells().remove(PageKeys.of(KEY.cache(), lost));
    }

    private CompletableFuture<Void> round() {
        CompletableFuture<Void> round = sweep.run();
        node.runTasks();
        return round;
    }

    private void rounds(int count) {
        for (int i = 0; i < count; i++) {
            assertThat(round()).isCompleted();
        }
    }

    @Test
    void keepsReplacedPagesForOneRound() {
        rounds(3);
        writeFields(FIELDS / 2);
        Set<PageName> before = storedPages();
        rounds(1);
        assertThat(storedPages()).isEqualTo(before);
        rounds(1);
        assertThat(storedPages()).isEqualTo(reachablePages()).isNotEqualTo(before);
        assertThat(sweep.clean()).isNotNull();
    }

    @Test
    void noFailedRequestLosesOrLeaksAPage() {
        for (int request = 1; !node.isFailurePending(); request++) {
            writeFields(FIELDS / 4);
            node.failRequest(request);
            for (int i = 0; i < 4; i++) {
                assertThat(round()).isDone();
            }
            assertThat(storedPages()).as("after request %d failed", request).isEqualTo(reachablePages());
        }
    }

    @Test
    void deletesNothingWhileABranchIsMissing() {
        loseNewestBranch();
        Set<PageName> before = storedPages();
        for (int i = 0; i < 3; i++) {
            assertThat(PageException.failureOf(round().exceptionNow()).message())
                    .contains("murmur repair");
        }
        assertThat(storedPages()).isEqualTo(before);
    }

    @Test
    void deletesThePagesOfAChangeThatNeverCommitted() {
        TypedValue committed = cell().value();
        Set<PageName> needed = reachablePages();
        writeFields(FIELDS);
        node.put(KEY, committed, Cell.NEVER);
        rounds(4);
        assertThat(storedPages()).isEqualTo(needed);
    }

    @Test
    void deletesAPageThatArrivesLate() {
        rounds(3);
        PageName late = new PageName(ID, 0, 123);
        node.put(PageKeys.of(KEY.cache(), late), TypedValue.string(new byte[1]), Cell.NEVER);
        sweep.onWrite(late);
        rounds(2);
        assertThat(storedPages()).isEqualTo(reachablePages());
    }

    @Test
    void leaseKeepsADeletedCollectionUntilItEnds() {
        Duration lease = Duration.ofMinutes(1);
        Set<PageName> before = storedPages();
        node.cells().remove(KEY);
        rounds(1);
        assertThat(node.update(OWNER, new OwnerRecord.Retain(lease))).isTrue();
        rounds(3);
        assertThat(storedPages()).isEqualTo(before);

        node.advanceClock(lease);
        rounds(2);
        assertThat(node.cells()).isEmpty();
        assertThat(sweep.isDeleted()).isTrue();
        assertThat(node.update(OWNER, new OwnerRecord.Renew(KEY, lease))).isFalse();
    }

    @Test
    void finishesADeletionThatStoppedAfterTheOwnerRecord() {
        Key neighbour = PageKeys.owner(KEY.cache(), new CollectionId(KEY.slot(), 1, 2));
        node.update(neighbour, new OwnerRecord.Create(KEY, Duration.ZERO));
        node.cells().remove(KEY);
        node.cells().remove(OWNER);
        rounds(1);
        assertThat(node.cells()).containsOnlyKeys(neighbour);
    }

    /** Changes the hash as a region does while it is cut off, and returns the root without its fallback. */
    private TypedValue changeInOneRegion() {
        Fallback fallback = Fallback.replacing(cell(), false, new PageQuorum(Consistency.LOCAL_QUORUM, "other"));
        writeFields(FIELDS);
        TypedValue changed = cell().value();
        node.put(KEY, fallback.attachTo(StoredRoot.of(changed)), Cell.NEVER);
        return changed;
    }

    @Test
    void failedRequestDoesNotRestoreTheFallback() {
        for (int request = 1; !node.isFailurePending(); request++) {
            TypedValue changed = changeInOneRegion();
            node.failRequest(request);
            if (round().isCompletedExceptionally()) {
                rounds(1);
            }
            assertThat(cell().value()).as("after request %d failed", request).isEqualTo(changed);
        }
    }

    @Test
    void restoresTheFallbackIfAPageIsLost() {
        TypedValue earlier = cell().value();
        changeInOneRegion();
        loseNewestBranch();
        rounds(1);
        assertThat(cell().value()).isEqualTo(earlier);
        rounds(4);
        assertThat(storedPages()).isEqualTo(reachablePages());
    }
}
