package io.murmur.scenarios;

import static io.murmur.scenarios.PagedCluster.elements;
import static io.murmur.scenarios.PagedCluster.resultOf;
import static io.murmur.simulation.BoundedCaches.withSizeLimit;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.page.OwnerRecord;
import io.murmur.datatypes.page.PageCounter;
import io.murmur.datatypes.page.PageKeys;
import io.murmur.datatypes.page.RootSteps;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageName;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Violation;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the rules by which pages are written, read and deleted. Each mutant must break its rule. */
@SuppressWarnings("NullAway.Init") // Each test calls start() first.
class PageRulesTest {
    private static final Key A = key("a");
    private static final Key B = key("b");
    private static final String MISSING = "no reachable page is missing";
    private static final String ORPHANED = "no page is orphaned";

    private PagedCluster cluster;
    private Mutant mutant;
    private NodeId sweeper;
    private NodeId writer;
    private NodeId reader;

    private static Key key(String name) {
        return Key.of(ClusterScenario.CACHE.name(), name);
    }

    private void start(Mutant given) {
        start(given, 1, ClusterScenario.CACHE);
    }

    private void start(Mutant given, int regions, CacheSettings cache) {
        mutant = given;
        cluster = new PagedCluster(given, regions, cache);
        sweeper = cluster.replicasOf(A).get(0);
        writer = cluster.replicasOf(A).get(1);
        reader = cluster.replicasOf(A).getLast();
    }

    private void startWithList(Mutant given) {
        start(given);
        cluster.append(writer, A, 30);
        cluster.run(1);
    }

    private void assertOnlyMutantViolates(String invariant) {
        assertOnlyMutantViolates(invariant, cluster.audit());
    }

    private void assertOnlyMutantViolates(String invariant, List<Violation> violations) {
        if (mutant == Mutant.NONE) {
            assertThat(violations).isEmpty();
        } else {
            assertThat(violations.toString()).contains(invariant);
        }
    }

    private static String failureOf(CasOutcome<?> outcome) {
        return outcome instanceof CasOutcome.Failed<?> failed ? failed.failure().message() : "";
    }

    private static boolean isPlainWrite(Message message) {
        return message instanceof PeerRequest.Write;
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "WRITE_PAGES_AT_ONE", "DROP_UNWRITTEN_PAGES"})
    void pagesStayInlineUntilAMajorityHasThem(Mutant given) {
        start(given);
        cluster.drop((to, message) -> isPlainWrite(message));
        cluster.hold(request -> request instanceof RootSteps.Read);
        cluster.append(writer, A, 30);
        cluster.run(6);
        cluster.world().lose(writer);
        cluster.drop((to, message) -> false);
        cluster.release();
        assertOnlyMutantViolates(MISSING);
        assertThat(StoredRoot.of(cluster.root(reader, A).value()).inlinePages()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "WRITE_PAGES_DURING_BACKUP"})
    void backupOfAMajorityHasAllPagesOfItsNewestRoot(Mutant given) {
        start(given);
        cluster.pauseForBackup(sweeper, A);
        cluster.pauseForBackup(reader, A);
        Map<Key, TypedValue> backup = cluster.snapshot(sweeper);
        // The node with the later snapshot receives the root, but not its pages.
        cluster.drop((to, message) -> to.equals(reader) && isPlainWrite(message));
        cluster.append(writer, A, 30);
        cluster.run(2);
        backup.putAll(cluster.snapshot(reader));

        assertThat(backup).containsKey(A);
        assertOnlyMutantViolates(MISSING, PageAudit.check(backup));
    }

    @Test
    void changesOfOneBatchShareAFlush() {
        startWithList(Mutant.NONE);
        List<Object> requests = new ArrayList<>();
        cluster.hold(request -> !requests.add(request));
        appendConcurrently(5, 3);
        cluster.run(2);

        // The first change is committed alone, and the others queue behind it.
        assertThat(requests).filteredOn(ClientRequest.PutAll.class::isInstance).hasSize(2);
        assertThat(StoredRoot.of(cluster.root(reader, A).value()).inlinePages()).isEmpty();
        assertThat(cluster.audit()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "KEEP_UNCOMMITTED_PAGES"})
    void writesThePagesOfABusyCollectionWithoutWaitingForTheCommit(Mutant given) {
        start(given);
        cluster.append(writer, A, 30);
        cluster.world().run(Duration.ofMillis(200));
        cluster.append(writer, A, 3);
        cluster.world().run(Duration.ofMillis(100));
        int committed = cluster.pages().size();

        startAppendThatCannotCommit();
        assertThat(cluster.pages()).hasSizeGreaterThan(committed);

        cluster.world().lose(writer);
        cluster.drop((to, message) -> false);
        assertOnlyMutantViolates(ORPHANED);
        assertThat(resultOf(cluster.read(reader, A))).isEqualTo(33);
    }

    @Test
    void writesNoPageBeforeTheCommitAfterLosingAConflict() {
        start(Mutant.NONE);
        for (NodeId node : List.of(writer, writer, writer, reader, writer, writer)) {
            // The writer misses the reader's change, so its next proposal is rejected.
            dropProposalsToWriter();
            cluster.append(node, A, node.equals(writer) ? 10 : 7);
            cluster.world().run(Duration.ofMillis(20));
        }
        cluster.world().run(Duration.ofMillis(100));
        int committed = cluster.pages().size();

        startAppendThatCannotCommit();
        assertThat(cluster.pages()).hasSize(committed);
    }

    @Test
    void rerunInALargerBatchCreatesTheSamePages() {
        start(Mutant.NONE);
        for (int i = 0; i < 3; i++) {
            cluster.append(writer, A, 10);
            cluster.world().run(Duration.ofMillis(20));
        }
        // The writer misses this rewrite of the list, so its first append runs again.
        dropProposalsToWriter();
        resultOf(cluster.change(
                reader,
                A,
                pages -> (cell, now) -> new UpdateFunction.Update.Put<>(
                        Objects.requireNonNull(cell).value(), Cell.NEVER, true)));
        appendConcurrently(2, 3);
        int committed = cluster.pages().size();

        startAppendThatCannotCommit();
        assertThat(cluster.pages()).hasSizeGreaterThan(committed);
    }

    @Test
    void batchCreatesFewerPagesThanItsChangesWouldAlone() {
        startWithList(Mutant.NONE);
        long start = nextPageNumber();
        for (int i = 0; i < 20; i++) {
            cluster.append(writer, A, 1);
        }
        long middle = nextPageNumber();
        for (int i = 0; i < 4; i++) {
            appendConcurrently(5, 1);
        }

        assertThat(nextPageNumber() - middle).isPositive().isLessThan(middle - start);
        assertThat(cluster.audit()).isEmpty();
    }

    private void dropProposalsToWriter() {
        cluster.drop((to, message) -> to.equals(writer)
                && message instanceof PeerRequest.Accept accept
                && accept.key().equals(A));
    }

    private long nextPageNumber() {
        return StoredRoot.of(cluster.root(writer, A).value()).nextPageNumber();
    }

    private void appendConcurrently(int appends, int elements) {
        List<CasOutcome<Boolean>> outcomes = new ArrayList<>();
        cluster.world().runInProcess(writer, process -> {
            for (int i = 0; i < appends; i++) {
                cluster.startAppend((MurmurProcess) process, A, elements, outcomes::add);
            }
        });
        cluster.world().run(Duration.ofMillis(150));
        assertThat(outcomes).hasSize(appends).hasOnlyElementsOfType(CasOutcome.Done.class);
    }

    @Test
    void writesNoPageOfANewCollectionBeforeTheCommit() {
        start(Mutant.NONE);
        startAppendThatCannotCommit();
        assertThat(cluster.pages()).isEmpty();
    }

    private void startAppendThatCannotCommit() {
        cluster.drop((to, message) ->
                message instanceof PeerRequest.Accept accept && accept.key().equals(A));
        cluster.world()
                .runInProcess(writer, process -> cluster.startAppend((MurmurProcess) process, A, 30, outcome -> {}));
        cluster.run(1);
    }

    @Test
    void replicaCachesTheNewPagesOfACollectionInUse() {
        startWithList(Mutant.NONE);
        resultOf(cluster.read(reader, A));
        long fetched = count(reader, PageCounter.FETCHED);
        resultOf(cluster.edit(
                writer, A, list -> list.insert(0, list.remove(0, 30).subList(10, 20))));
        cluster.run(1);
        assertThat(StoredRoot.of(cluster.root(reader, A).value()).references()).isNotEmpty();
        assertThat(resultOf(cluster.read(reader, A))).isEqualTo(10);
        assertThat(count(reader, PageCounter.FETCHED)).isEqualTo(fetched);
    }

    @Test
    void changesWaitWhileInlinePagesPileUp() {
        start(Mutant.NONE);
        cluster.drop((to, message) -> isPlainWrite(message));
        cluster.append(writer, A, 30);
        assertThat(failureOf(cluster.edit(writer, A, list -> list.insert(0, elements(30)))))
                .contains("timeout");
        cluster.drop((to, message) -> false);
        cluster.append(writer, A, 30);
        assertThat(resultOf(cluster.read(reader, A))).isEqualTo(60);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "READ_PAGES_AT_ONE"})
    void fetchesFromOtherReplicas(Mutant given) {
        start(given);
        cluster.drop((to, message) -> to.equals(reader) && isPlainWrite(message));
        cluster.append(writer, A, 100);
        assertThat(cluster.read(reader, A) instanceof CasOutcome.Done).isEqualTo(given == Mutant.NONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void missingOrDamagedPageFailsClearly(boolean isDamaged) {
        startWithList(Mutant.NONE);
        Key page = List.copyOf(cluster.pages().keySet()).get(2);
        cluster.apply(
                reader,
                page,
                isDamaged
                        ? new RegisterAction.Write("x", RegisterAction.FOREVER, false)
                        : new RegisterAction.Delete(false));
        String expected = "of the collection 'cache/a' is missing or damaged; run 'murmur repair'";
        assertThat(failureOf(cluster.read(reader, A))).contains(expected);
        assertThat(failureOf(cluster.edit(reader, A, list -> list.remove(0, 30))))
                .contains(expected);
        cluster.apply(reader, A, new RegisterAction.Delete(true));
        assertThat(cluster.audit()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete", "overwrite", "clear", "expire", "rename", "crash"})
    void deletesPagesAfterTheRoot(String cause) {
        startWithList(Mutant.NONE);
        assertThat(cluster.audit()).isEmpty();
        assertThat(cluster.pages()).hasSizeGreaterThan(5);
        switch (cause) {
            case "overwrite" -> cluster.put(writer, A, TypedValue.string(new byte[1]), 0);
            case "clear" -> cluster.apply(writer, A, new RegisterAction.Clear());
            case "expire" -> cluster.put(writer, A, cluster.root(writer, A).value(), 8_000);
            case "rename" -> {
                cluster.swap(writer, A, B);
                cluster.run(10);
                cluster.apply(writer, B, new RegisterAction.Delete(false));
            }
            default -> cluster.apply(writer, A, new RegisterAction.Delete(false));
        }
        if (cause.equals("crash")) {
            cluster.world().lose(sweeper);
        }
        assertThat(cluster.audit()).isEmpty();
        assertThat(cluster.pages()).isEmpty();
    }

    @Test
    void sweepsMoreCollectionsThanFitInMemory() {
        start(Mutant.NONE);
        IntStream.range(0, 24).forEach(index -> cluster.append(writer, key("{a}" + index), 10));
        cluster.run(20);
        IntStream.range(12, 24)
                .forEach(index -> cluster.apply(writer, key("{a}" + index), new RegisterAction.Delete(false)));
        cluster.run(60);
        assertThat(cluster.audit()).isEmpty();
    }

    @Test
    void busyCollectionsDoNotKeepOthersFromBeingSwept() {
        start(Mutant.NONE);
        Runnable changeOthers =
                () -> IntStream.range(0, 9).forEach(index -> cluster.append(writer, key("{a}" + index), 8));
        changeOthers.run();
        cluster.append(writer, A, 30);
        Key owner = PageKeys.owner(
                A.cache(), StoredRoot.of(cluster.root(writer, A).value()).id());
        cluster.run(1);
        cluster.apply(writer, A, new RegisterAction.Delete(false));
        assertThat(cluster.pages()).containsKey(owner);

        for (int second = 0; second < 60 && cluster.pages().containsKey(owner); second++) {
            changeOthers.run();
            cluster.run(1);
        }

        assertThat(cluster.pages().get(owner)).isNull();
    }

    @Test
    void changeRunsOncePerFetch() {
        startWithList(Mutant.NONE);
        // The loss makes Paxos repeat its round.
        cluster.drop((to, message) -> message instanceof PeerRequest.ReadDigest);
        List<List<PageName>> requested = new ArrayList<>();

        resultOf(cluster.edit(reader, A, list -> {
            try {
                list.remove(0, 29);
            } catch (MissingPages missing) {
                requested.add(missing.names());
                throw missing;
            }
        }));

        assertThat(requested).isNotEmpty().doesNotHaveDuplicates();
    }

    @Test
    void sweepReadsOnlyTheChangedPart() {
        start(Mutant.NONE);
        cluster.append(writer, A, 1_000);
        assertThat(cluster.audit()).isEmpty();
        long firstSweep = count(sweeper, PageCounter.FETCHED);
        resultOf(cluster.edit(writer, A, list -> list.insert(500, elements(20))));
        assertThat(cluster.audit()).isEmpty();
        assertThat(count(sweeper, PageCounter.DELETED)).isPositive();
        assertThat(count(sweeper, PageCounter.FETCHED) - firstSweep).isLessThan(firstSweep / 4);
    }

    private long count(NodeId node, PageCounter counter) {
        return cluster.<Long>inProcess(
                node,
                (process, callback) -> callback.accept(process.engine().pages().count(counter)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SWEEP_WITHOUT_GRACE"})
    void deletedCollectionStaysReadableForTheGracePeriod(Mutant given) {
        startWithList(given);
        cluster.run(10);
        Cell.Live root = cluster.root(reader, A);
        cluster.hold(request -> request instanceof ClientRequest.GetAll);
        cluster.awaitHeld();
        cluster.apply(writer, A, new RegisterAction.Delete(false));
        cluster.release();
        cluster.world().run(MurmurProcess.PAGES.grace());
        assertThat(resultOf(cluster.read(reader, A, root))).isEqualTo(given == Mutant.NONE ? 30 : 0);
    }

    @Test
    void readerOfAnOldRootNeedsALeaseOrGetsTheCurrentValue() {
        startWithList(Mutant.NONE);
        Cell.Live root = cluster.root(reader, A);
        cluster.<@Nullable Failure>await(
                reader,
                (operation, deadline, callback) -> operation.retain(
                        A,
                        Consistency.SERIAL,
                        StoredRoot.of(root.value()).id(),
                        Duration.ofSeconds(20),
                        deadline,
                        callback));
        resultOf(cluster.edit(writer, A, list -> list.remove(0, 29)));
        cluster.run(15);
        assertThat(resultOf(cluster.read(reader, A, root))).isEqualTo(30);
        assertThat(cluster.audit()).isEmpty();
        assertThat(resultOf(cluster.read(sweeper, A, root))).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_OWNER_RECORD", "RENAME_KEEPS_OWNER"})
    void ownerRecordFollowsTheRoot(Mutant given) {
        startWithList(given);
        cluster.run(10);
        cluster.swap(writer, A, B);
        assertOnlyMutantViolates(MISSING);
    }

    @Test
    void rejectsOneCollectionUnderTwoKeys() {
        startWithList(Mutant.NONE);
        Cell.Live root = cluster.root(writer, A);
        assertThat(failureOf(cluster.transact(writer, A, B, cells -> List.of(root, root))))
                .contains("cannot share its pages");
        assertThat(failureOf(cluster.put(writer, B, root.value(), 0))).contains("another key");
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "FLUSH_OVERWRITES_OWNER"})
    void lateFlushDoesNotUndoARename(Mutant given) {
        start(given);
        cluster.hold(request ->
                request instanceof OwnerRecord.Create create && create.key().equals(A));
        cluster.append(writer, A, 30);
        cluster.swap(reader, A, B);
        cluster.run(1);
        cluster.release();
        assertOnlyMutantViolates(MISSING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_LATE_PAGES"})
    void deletesAPageThatIsWrittenAgain(Mutant given) {
        startWithList(given);
        Key page = List.copyOf(cluster.pages().keySet()).get(2);
        resultOf(cluster.edit(writer, A, list -> list.remove(0, 29)));
        assertThat(cluster.audit()).isEmpty();
        cluster.apply(reader, page, new RegisterAction.Write("late", RegisterAction.FOREVER, false));
        assertOnlyMutantViolates(ORPHANED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "KEEP_UNCOMMITTED_PAGES"})
    void deletesThePagesOfAChangeThatNeverCommits(Mutant given) {
        startWithList(given);
        int before = cluster.pages().size();
        boolean[] hasWritten = {false};
        cluster.drop((to, message) -> {
            hasWritten[0] |= isPlainWrite(message);
            return false;
        });
        resultOf(cluster.edit(writer, A, list -> list.insert(30, elements(hasWritten[0] ? 0 : 100))));
        assertThat(cluster.pages()).hasSizeGreaterThan(before);
        assertOnlyMutantViolates(ORPHANED);
    }

    /** Uploads the pages of a list, and returns its uncommitted root. */
    private TypedValue upload() {
        CasOutcome<CollectionId> id = cluster.await(
                writer,
                (operation, deadline, callback) -> operation.beginUpload(A, Consistency.SERIAL, deadline, callback));
        StoredRoot root = StoredRoot.of(cluster.encode(
                null, new MemoryPages(TreeShape.TINY, () -> resultOf(id)), list -> list.insert(0, elements(30))));
        Failure failure = cluster.<@Nullable Failure>await(
                reader,
                (operation, deadline, callback) ->
                        operation.writePages(A, Consistency.SERIAL, root.inlinePages(), deadline, callback));
        assertThat(failure).isNull();
        return root.without(name -> true);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "UPLOAD_WITHOUT_LEASE"})
    void uploadSurvivesAPause(Mutant given) {
        start(given);
        TypedValue root = upload();
        cluster.run(7);
        assertThat(failureOf(cluster.put(writer, A, root, 0)).isEmpty()).isEqualTo(given == Mutant.NONE);
        assertThat(cluster.audit()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "COMMIT_EXPIRED_UPLOAD"})
    void rejectsAnExpiredUpload(Mutant given) {
        start(given);
        TypedValue root = upload();
        assertThat(cluster.audit()).isEmpty();
        assertThat(failureOf(cluster.put(writer, A, root, 0)).contains("has expired"))
                .isEqualTo(given == Mutant.NONE);
        assertOnlyMutantViolates(MISSING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "RETIRE_CHANGED_OWNER"})
    void commitOfAnUploadOvertakesTheSweeper(Mutant given) {
        start(given);
        TypedValue root = upload();
        cluster.hold(request -> request instanceof OwnerRecord.Retire);
        cluster.awaitHeld();
        resultOf(cluster.put(writer, A, root, 0));
        cluster.release();
        assertOnlyMutantViolates(MISSING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_ROOT_FENCE"})
    void rootThatOneReplicaAcceptedCannotReturn(Mutant given) {
        start(given);
        TypedValue root = upload();
        cluster.drop((to, message) -> {
            if (message instanceof PeerRequest.Accept accept && accept.key().equals(A)) {
                cluster.drop((receiver, any) -> !(receiver.equals(reader) && any.equals(accept)));
                return !to.equals(reader);
            }
            return false;
        });
        assertThat(failureOf(cluster.put(writer, A, root, 0))).contains("may still take effect");
        cluster.drop((to, message) -> to.equals(reader));
        cluster.run(30);
        assertThat(cluster.pages()).isEmpty();
        assertOnlyMutantViolates(MISSING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SWEEP_IN_ONE_REGION"})
    void keepsThePagesOfARegionThatIsCutOff(Mutant given) {
        start(given, 2, ClusterScenario.CACHE);
        cluster.append(writer, A, 60);
        cluster.run(10);
        Runnable heal = cluster.cutRegions();
        resultOf(cluster.edit(writer, A, list -> list.remove(0, 60)));
        cluster.run(15);
        cluster.append(reader, A, 100);
        heal.run();
        cluster.run(20);
        assertOnlyMutantViolates(MISSING);
    }

    private void startBounded(CacheSizeLimit.Eviction eviction) {
        start(
                Mutant.NONE,
                1,
                withSizeLimit(ClusterScenario.CACHE, new CacheSizeLimit(2_000, Long.MAX_VALUE, eviction)));
        cluster.append(writer, A, 200);
        assertThat(cluster.root(writer, A).bytes()).hasSizeLessThan(500);
    }

    @Test
    void evictsACollectionWhosePagesExceedTheLimit() {
        startBounded(CacheSizeLimit.Eviction.LRU);
        cluster.run(30);
        assertThat(cluster.audit()).isEmpty();
        assertThat(cluster.pages()).isEmpty();
    }

    @Test
    void fullCacheRejectsGrowthButAcceptsRemovals() {
        startBounded(CacheSizeLimit.Eviction.NONE);
        cluster.run(3);
        long written = count(writer, PageCounter.WRITTEN);
        for (int count : List.of(1, 100)) {
            assertThat(failureOf(cluster.edit(writer, A, list -> list.insert(0, elements(count)))))
                    .contains("is full");
        }
        assertThat(count(writer, PageCounter.WRITTEN)).isEqualTo(written);
        resultOf(cluster.edit(writer, A, list -> list.remove(100, 101)));
        resultOf(cluster.edit(writer, A, list -> list.remove(0, 190)));
        cluster.run(3);
        cluster.append(writer, A, 1);
    }
}
