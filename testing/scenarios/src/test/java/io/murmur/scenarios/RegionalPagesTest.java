package io.murmur.scenarios;

import static io.murmur.scenarios.PagedCluster.elements;
import static io.murmur.scenarios.PagedCluster.resultOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.page.Fallback;
import io.murmur.datatypes.page.PageDeletion;
import io.murmur.datatypes.page.PageKeys;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.SystemCache;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.simulation.ClusterScenario;
import io.murmur.spi.atomic.CasOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that no collection is damaged by changes at LOCAL_SERIAL in two regions, cuts, or the loss of a region. */
@SuppressWarnings("NullAway.Init") // Each test calls start() first.
class RegionalPagesTest {

    private static final Key A = key("a");
    private static final Key B = key("b");
    private static final Key C = key("c");

    private PagedCluster cluster;
    private List<NodeId> westNodes;
    private NodeId west;
    private NodeId east;

    private static Key key(String name) {
        return Key.of(ClusterScenario.CACHE.name(), name);
    }

    private void start(long seed, Mutant mutant, boolean isRecoverable) {
        cluster = new PagedCluster(seed, mutant, 2, ClusterScenario.CACHE, isRecoverable);
        westNodes = cluster.replicasOf(A).subList(0, 3);
        west = westNodes.getFirst();
        east = cluster.replicasOf(A).getLast();
    }

    /** Starts with a list of 30 elements in both regions. West has the sweeper of that list. */
    private void startWithList(Mutant mutant, boolean isRecoverable) {
        start(1, mutant, isRecoverable);
        cluster.append(west, A, 30);
        cluster.run(3);
    }

    /** Appends 40 elements. The second change drops the inline pages of the first, which only west has stored. */
    private void growInWest() {
        cluster.append(west, A, 20);
        cluster.run(5);
        cluster.append(west, A, 20);
        cluster.run(5);
    }

    private void loseWest() {
        cluster.recoverWithout(westNodes);
        cluster.run(15);
    }

    private void assertSizeUnlessMutant(Mutant mutant, CasOutcome<Integer> read, int size) {
        if (mutant == Mutant.NONE) {
            assertThat(resultOf(read)).isEqualTo(size);
        } else {
            assertThat(read).isInstanceOf(CasOutcome.Failed.class);
        }
    }

    private void assertOnlyMutantLosesPages(Mutant mutant) {
        if (mutant == Mutant.NONE) {
            assertThat(cluster.audit()).isEmpty();
        } else {
            assertThat(cluster.audit().toString()).contains("no reachable page is missing");
        }
    }

    private boolean hasFallback(Key key) {
        return Fallback.of(cluster.root(west, key)) != null;
    }

    /** Selects the messages that can store a page. */
    private static boolean writesPages(Message message) {
        return (message instanceof PeerRequest.Write write
                && PageKeys.nameOf(write.key()) != null
                && write.cell() instanceof Cell.Live);
    }

    /** Selects the messages that can carry a page or an owner record. */
    private static boolean carriesPages(Message message) {
        return (message instanceof PeerRequest request
                && SystemCache.is(request.key().cache()));
    }

    private static boolean carriesOwnerRecord(Message message) {
        return message instanceof PeerRequest request
                && PageKeys.collectionOf(request.key()) != null
                && PageKeys.nameOf(request.key()) == null;
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "RENAME_MOVES_PAGES_IN_REGIONS"})
    void renameLeavesThePagesToAnotherRegionsChange(Mutant mutant) {
        startWithList(mutant, false);
        Runnable heal = cluster.cutRegions();
        cluster.run(15);
        resultOf(cluster.rename(west, A, B));
        resultOf(cluster.edit(west, B, list -> list.remove(0, 29)));
        cluster.append(east, A, 1);
        heal.run();
        cluster.run(20);

        assertOnlyMutantLosesPages(mutant);
        assertThat(resultOf(cluster.read(east, B))).isEqualTo(1);
        assertThat(StoredRoot.of(cluster.root(west, A).value()).entryCount()).isEqualTo(31);
    }

    @Test
    void largeCollectionIsRenamedDuringACut() {
        startWithList(Mutant.NONE, false);
        cluster.append(west, A, 300);
        Runnable heal = cluster.cutRegions();
        cluster.run(15);
        resultOf(cluster.rename(west, A, B));
        assertThat(hasFallback(B)).isTrue();
        heal.run();
        cluster.run(20);

        assertThat(cluster.audit()).isEmpty();
        assertThat(hasFallback(B)).isFalse();
        assertThat(resultOf(cluster.read(east, B))).isEqualTo(330);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SKIP_FALLBACK"})
    void collectionReturnsToItsLastCompleteState(Mutant mutant) {
        startWithList(mutant, true);
        cluster.dropBetweenRegions(RegionalPagesTest::carriesPages);
        growInWest();
        loseWest();

        assertOnlyMutantLosesPages(mutant);
        assertSizeUnlessMutant(mutant, cluster.readPlainly(east, A), 50);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "CHANGE_ROOT_WITHOUT_PAGES"})
    void regionContinuesWithoutPagesThatHaveNotArrived(Mutant mutant) {
        startWithList(mutant, false);
        cluster.dropBetweenRegions(RegionalPagesTest::carriesPages);
        growInWest();
        cluster.cutRegions();
        cluster.run(15);

        cluster.append(east, A, 1);
        assertSizeUnlessMutant(mutant, cluster.read(east, A), 51);
    }

    @Test
    void regionWaitsForThePagesOfASlowRegion() {
        startWithList(Mutant.NONE, false);
        cluster.dropBetweenRegions(RegionalPagesTest::carriesPages);
        growInWest();
        cluster.dropBetweenRegions(message -> false);
        westNodes.forEach(node -> cluster.world().stall(node, Duration.ofSeconds(6)));

        cluster.appendWithWaitingClient(east, A);

        assertThat(resultOf(cluster.read(east, A))).isEqualTo(71);
    }

    @Test
    void changeEndsAtItsDeadlineWhileItsPagesAreDelayed() {
        startWithList(Mutant.NONE, false);
        cluster.dropBetweenRegions(RegionalPagesTest::carriesPages);
        growInWest();
        List<CasOutcome<Boolean>> outcomes = new ArrayList<>();

        cluster.world()
                .runInProcess(east, process -> cluster.startAppend((MurmurProcess) process, A, 1, outcomes::add));
        cluster.run(4);

        assertThat(outcomes).singleElement().isInstanceOf(CasOutcome.Failed.class);
    }

    @Test
    void regionFetchesPagesThatHaveNotArrivedIfItCan() {
        startWithList(Mutant.NONE, true);
        cluster.dropBetweenRegions(RegionalPagesTest::carriesPages);
        growInWest();
        cluster.dropBetweenRegions(message -> false);

        cluster.append(east, A, 1);
        loseWest();
        assertThat(resultOf(cluster.read(east, A))).isEqualTo(71);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "SWEEP_PAGES_OF_FALLBACK"})
    void keepsThePagesOfAFallback(Mutant mutant) {
        startWithList(mutant, false);
        Set<Key> pages = cluster.pages().keySet();
        cluster.dropBetweenRegions(RegionalPagesTest::writesPages);
        growInWest();
        resultOf(cluster.edit(west, A, list -> list.remove(0, 30)));
        cluster.run(20);

        assertThat(cluster.pages().keySet().containsAll(pages)).isEqualTo(mutant == Mutant.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "CONFIRM_CHANGED_ROOT"})
    void fallbackStaysIfTheRootChangesDuringTheCheck(Mutant mutant) {
        startWithList(mutant, false);
        cluster.dropBetweenRegions(RegionalPagesTest::writesPages);
        growInWest();
        cluster.append(west, A, 20);
        cluster.run(5);
        cluster.hold(request -> request instanceof Fallback.Confirm);
        cluster.dropBetweenRegions(message -> false);
        cluster.awaitHeld();
        cluster.dropBetweenRegions(RegionalPagesTest::writesPages);
        cluster.append(west, A, 1);
        cluster.release();
        cluster.run(1);

        assertThat(hasFallback(A)).isEqualTo(mutant == Mutant.NONE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "OWNER_IN_ONE_REGION"})
    void pagesWithoutTheirOwnerRecordDoNotCount(Mutant mutant) {
        start(1, mutant, true);
        cluster.dropBetweenRegions(RegionalPagesTest::carriesOwnerRecord);
        growInWest();
        loseWest();

        assertSizeUnlessMutant(mutant, cluster.readPlainly(east, A), 20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "DELETE_REWRITTEN_PAGE"})
    void deletionOfOwnerlessPagesDoesNotOvertakeAFlush(Mutant mutant) {
        start(1, mutant, true);
        cluster.dropBetweenRegions(RegionalPagesTest::carriesOwnerRecord);
        cluster.append(west, A, 20);
        cluster.run(5);
        cluster.hold(request -> request instanceof PageDeletion || request instanceof ClientRequest.DeleteAll);
        cluster.recoverWithout(westNodes);
        cluster.awaitHeld();
        cluster.append(east, A, 1);
        cluster.run(2);
        cluster.release();

        assertOnlyMutantLosesPages(mutant);
    }

    @Test
    void deletesOwnerlessPagesAfterARecovery() {
        start(1, Mutant.NONE, true);
        cluster.dropBetweenRegions(RegionalPagesTest::carriesOwnerRecord);
        cluster.append(west, A, 20);
        cluster.run(5);
        assertThat(cluster.snapshot(east).keySet()).anyMatch(key -> PageKeys.nameOf(key) != null);
        loseWest();

        assertThat(cluster.audit()).isEmpty();
        assertThat(cluster.pages()).isEmpty();
        assertThat(resultOf(cluster.read(east, A))).isEqualTo(20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "TRUST_PAGES_AFTER_RECOVERY"})
    void changeAfterARecoveryIsNotUndone(Mutant mutant) {
        startWithList(mutant, true);
        NodeId survivor = westNodes.getLast();
        cluster.dropBetweenRegions(RegionalPagesTest::carriesPages);
        cluster.drop((to, message) -> to.equals(survivor) && writesPages(message));
        growInWest();
        cluster.recoverWithout(westNodes.subList(0, 2));
        cluster.drop((to, message) -> false);
        cluster.appendWithWaitingClient(survivor, A);
        cluster.dropBetweenRegions(message -> false);

        assertThat(cluster.audit()).isEmpty();
        assertThat(resultOf(cluster.read(survivor, A))).isEqualTo(mutant == Mutant.NONE ? 51 : 50);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 4, 802346840})
    @Tag("slow")
    void randomChangesDamageNoCollection(long seed) {
        boolean losesWest = seed % 2 == 0;
        start(seed, Mutant.NONE, losesWest);
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        List<Key> keys = List.of(A, B, C);
        Runnable heal = () -> {};
        for (int step = 0; step < 60; step++) {
            NodeId node = cluster.replicasOf(A).get(random.nextInt(random.nextBoolean() ? 3 : 6));
            int index = random.nextInt(keys.size());
            Key key = keys.get(index);
            int count = 1 + random.nextInt(random.nextInt(6) == 0 ? 80 : 20);
            switch (random.nextInt(16)) {
                case 0 -> {
                    heal.run();
                    heal = cluster.cutRegions();
                }
                case 1 -> {
                    heal.run();
                    heal = () -> {};
                    boolean arePagesDelayed = random.nextBoolean();
                    cluster.dropBetweenRegions(message -> arePagesDelayed && carriesPages(message));
                }
                case 2, 3 -> cluster.run(random.nextInt(8));
                case 4, 5 -> requireIntact(cluster.rename(node, key, keys.get((index + 1) % keys.size())));
                case 6, 7, 8 ->
                    requireIntact(cluster.edit(node, key, list -> list.remove(0, Math.min(count, list.size()))));
                default ->
                    requireIntact(cluster.edit(node, key, list -> list.insert(list.size() / 2, elements(count))));
            }
            cluster.world().run(Duration.ofMillis(random.nextInt(300)));
        }
        heal.run();
        if (losesWest) {
            cluster.dropBetweenRegions(RegionalPagesTest::carriesPages);
            cluster.run(random.nextInt(10));
            loseWest();
        } else {
            cluster.dropBetweenRegions(message -> false);
            cluster.run(30);
        }
        keys.forEach(key -> resultOf(cluster.readPlainly(east, key)));
        assertThat(cluster.audit()).isEmpty();
    }

    @Test
    @Tag("random")
    void randomChangesDamageNoCollectionWithManySeeds() {
        Seeds.runFor(Duration.ofSeconds(20), this::randomChangesDamageNoCollection);
    }

    private static void requireIntact(CasOutcome<?> outcome) {
        if (outcome instanceof CasOutcome.Failed<?> failed) {
            assertThat(failed.failure().message()).doesNotContain("damaged", "internal error", "share");
        }
    }
}
