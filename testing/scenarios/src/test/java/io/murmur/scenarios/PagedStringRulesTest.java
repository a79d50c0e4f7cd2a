package io.murmur.scenarios;

import static io.murmur.scenarios.PagedCluster.resultOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.murmur.datatypes.collection.StringValue;
import io.murmur.datatypes.page.Fallback;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TagGeneration;
import io.murmur.model.TagRecord;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.simulation.ClusterScenario;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies when a string may be stored in pages, and that its pages follow the rules of collections. */
class PagedStringRulesTest {

    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "string");
    private static final TypedValue FLAT = TypedValue.string(new byte[] {1, 2, 3});

    private static final long TTL_MILLIS = 3_600_000;

    private final Random random = new Random(1);

    private static NodeId writer(PagedCluster cluster) {
        return cluster.replicasOf(KEY).get(1);
    }

    /** Overwrites a range, and returns whether the string is paged afterwards. */
    private boolean write(PagedCluster cluster, int offset, int length) {
        return resultOf(tryWrite(cluster, offset, length));
    }

    private CasOutcome<Boolean> tryWrite(PagedCluster cluster, int offset, int length) {
        byte[] part = new byte[length];
        random.nextBytes(part);
        return cluster.change(writer(cluster), KEY, pages -> (cell, now) -> {
            StringValue string = StringValue.of(cell, pages);
            string.write(offset, part);
            return new UpdateFunction.Update.Put<>(string.encode(), Cell.NEVER, string.isPaged());
        });
    }

    /** Replaces the value with an upload. */
    private static CasOutcome<Boolean> upload(PagedCluster cluster, byte[] content) {
        return cluster.change(
                writer(cluster),
                KEY,
                pages -> (cell, now) -> new UpdateFunction.Update.Put<>(
                        Objects.requireNonNull(pages.upload(content)), Cell.NEVER, true));
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "PAGE_TAGGED_STRING"})
    void stringWithTagsStaysFlat(Mutant mutant) {
        PagedCluster cluster = new PagedCluster(mutant, 1, ClusterScenario.CACHE);
        ClientReply.Changed record = (ClientReply.Changed) call(
                cluster,
                deadline -> new ClientRequest.AcquireTag(0, 0, deadline, KEY.cache(), "tag", TTL_MILLIS, null));
        List<TagGeneration> tags =
                List.of(new TagGeneration("tag", TagRecord.generation(Objects.requireNonNull(record.value()))));
        call(
                cluster,
                deadline ->
                        new ClientRequest.Put(0, 0, deadline, KEY, FLAT, TTL_MILLIS, null, false, false, null, tags));

        assertThat(write(cluster, 0, 500)).isEqualTo(mutant != Mutant.NONE);
        ClientReply.Value read = (ClientReply.Value)
                call(cluster, deadline -> new ClientRequest.Get(0, 0, deadline, KEY, Consistency.QUORUM));
        assertThat(read.tags()).isEqualTo(mutant == Mutant.NONE ? tags : List.of());
    }

    private static ClientReply.Result call(PagedCluster cluster, LongFunction<ClientRequest> request) {
        ClientReply reply = cluster.<ClientReply>inProcess(writer(cluster), (process, callback) -> {
            long now = process.monotonicNanos();
            process.engine()
                    .callWithWholeStrings(
                            request.apply(now + 3_000_000_000L), now, Requester.UNKNOWN, Runnable::run, callback);
        });
        return ((ClientReply.One) reply).result();
    }

    @Test
    void retriedComparisonReadsThePagesAndIsAppliedOnce() {
        PagedCluster cluster = new PagedCluster(Mutant.NONE, 1, ClusterScenario.CACHE);
        byte[] content = new byte[3000];
        random.nextBytes(content);
        resultOf(upload(cluster, content));
        IdempotencyKey retry = cluster.<IdempotencyKey>inProcess(writer(cluster), (process, callback) -> {
            Version id = new Version(process.engine().clock().wallMillis() << 16, new NodeId(9, 9));
            callback.accept(new IdempotencyKey(id, process.monotonicNanos(), true, 9));
        });
        AtomicOperation operation = new AtomicOperation.CompareAndSet(TypedValue.string(content), FLAT, 0);

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(call(
                            cluster,
                            deadline -> new ClientRequest.AtomicUpdate(
                                    0, 0, deadline, KEY, operation, false, retry, List.of(), Consistency.SERIAL)))
                    .isInstanceOfSatisfying(
                            ClientReply.Changed.class,
                            changed -> assertThat(changed.applied()).isTrue());
        }
        assertThat(cluster.root(writer(cluster), KEY).value()).isEqualTo(FLAT);
    }

    /** All operations of a Paxos batch hold their results until the round ends, and no budget counts them. */
    @Test
    void batchOfFailedComparisonsBuildsOneStringAtATime() {
        int length = 4 << 20;
        int comparisons = 32;
        PagedCluster cluster = new PagedCluster(Mutant.NONE, 1, ClusterScenario.CACHE);
        write(cluster, length - 1, 1);
        AtomicOperation operation = new AtomicOperation.CompareAndSet(FLAT, FLAT, 0);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        List<Long> allocatedBytes = new ArrayList<>(List.of(threads.getCurrentThreadAllocatedBytes()));

        cluster.<Boolean>inProcess(writer(cluster), (process, callback) -> {
            long now = process.monotonicNanos();
            ClientRequest request = new ClientRequest.AtomicUpdate(0, 0, now + 3_000_000_000L, KEY, operation);
            for (int i = 0; i < comparisons; i++) {
                process.engine().callWithWholeStrings(request, now, Requester.UNKNOWN, Runnable::run, reply -> {
                    ClientReply.Changed changed = (ClientReply.Changed) ((ClientReply.One) reply).result();
                    assertThat(Objects.requireNonNull(changed.value()).length()).isEqualTo(length);
                    allocatedBytes.add(threads.getCurrentThreadAllocatedBytes());
                    if (allocatedBytes.size() > comparisons) {
                        callback.accept(true);
                    }
                });
            }
        });

        for (int i = 0; i < comparisons; i++) {
            assertThat(allocatedBytes.get(i + 1) - allocatedBytes.get(i)).isLessThan(8L * length);
        }
    }

    @Test
    void replacedPagesAreDeleted() {
        PagedCluster cluster = new PagedCluster(Mutant.NONE, 1, ClusterScenario.CACHE);
        byte[] content = new byte[3000];
        random.nextBytes(content);
        resultOf(upload(cluster, content));
        for (int step = 0; step < 100; step++) {
            write(cluster, random.nextInt(4000), random.nextInt(step % 10 == 0 ? 300 : 5));
        }
        assertThat(cluster.audit()).isEmpty();
        assertThat(cluster.pages()).isNotEmpty();

        resultOf(cluster.put(writer(cluster), KEY, FLAT, 0));
        assertThat(cluster.audit()).isEmpty();
        assertThat(cluster.pages()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "PAGE_OVERSIZED_STRING"})
    void stringThatIsTooLargeForAFallbackIsNotConvertedDuringACut(Mutant mutant) {
        PagedCluster cluster = new PagedCluster(mutant, 2, ClusterScenario.CACHE);
        resultOf(cluster.put(writer(cluster), KEY, TypedValue.string(new byte[(4 << 20) + 1]), 0));
        cluster.cutRegions();
        cluster.run(20);

        CasOutcome<Boolean> outcome = tryWrite(cluster, 0, 3000);

        assertThat(cluster.root(writer(cluster), KEY).value().isString()).isEqualTo(mutant == Mutant.NONE);
        if (mutant == Mutant.NONE) {
            assertThat(outcome.toString()).contains("while a region is unreachable");
        }
    }

    @Test
    void stringThatIsConvertedDuringACutCanReturnToItsFlatValue() {
        PagedCluster cluster = new PagedCluster(Mutant.NONE, 2, ClusterScenario.CACHE);
        resultOf(cluster.put(writer(cluster), KEY, FLAT, 0));
        cluster.cutRegions();
        cluster.run(20);
        write(cluster, 0, 3000);

        Fallback fallback = Objects.requireNonNull(Fallback.of(cluster.root(writer(cluster), KEY)));
        assertThat(fallback.value()).isEqualTo(FLAT);
    }
}
