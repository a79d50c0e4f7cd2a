package io.murmur.scenarios;

import static io.murmur.scenarios.PagedCluster.resultOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.ExpiringElements;
import io.murmur.datatypes.collection.HashFields;
import io.murmur.datatypes.collection.MemberSet;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.engine.EngineShard;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.ExpiringValue;
import io.murmur.simulation.ClusterScenario;
import io.murmur.spi.ExpiryEvents;
import io.murmur.spi.Publisher;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies that the expired elements of hashes and sets are deleted without a write by a client. */
@SuppressWarnings("NullAway.Init") // Each test calls start() first.
class ExpiredElementsTest {
    private static final Key KEY = Key.of(ClusterScenario.CACHE.name(), "a");
    private static final long SOON_MILLIS = 15_000;
    private static final long LATE_MILLIS = 3_600_000;

    private PagedCluster cluster;
    private NodeId node;
    private boolean isHash;

    private void start(Mutant mutant, boolean useHash, int regions, String events) {
        CacheSettings base = ClusterScenario.CACHE;
        isHash = useHash;
        cluster = new PagedCluster(
                mutant,
                regions,
                new CacheSettings(
                        base.name(),
                        base.replicas(),
                        base.readLevel(),
                        base.writeLevel(),
                        base.durability(),
                        null,
                        base.sizeLimit(),
                        KeyEvent.parse(events),
                        true,
                        true,
                        0));
        node = cluster.replicasOf(KEY).getLast();
    }

    private ExpiringElements<?> decode(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        return isHash ? HashFields.of(cell, nowMillis, pages) : MemberSet.of(cell, nowMillis, pages);
    }

    /** Adds elements, which are persistent if {@code ttlMillis} is 0. The key itself expires much later. */
    private void add(String prefix, int count, long ttlMillis) {
        long now = cluster.inProcess(
                node,
                (process, callback) -> callback.accept(process.engine().clock().wallMillis()));
        long expiry = ttlMillis == 0 ? Cell.NEVER : now + ttlMillis;
        resultOf(cluster.change(node, KEY, pages -> (cell, wallMillis) -> {
            ExpiringElements<?> elements = decode(cell, wallMillis, pages);
            for (int index = 0; index < count; index++) {
                BinaryString name = new BinaryString((prefix + index).getBytes(UTF_8));
                if (elements instanceof HashFields hash) {
                    hash.put(name, name.bytes(), expiry);
                } else {
                    ((MemberSet) elements).addUntil(name, expiry);
                }
            }
            ExpiringValue next = ExpiringValue.of(elements.encode(), now + 2 * LATE_MILLIS);
            return new UpdateFunction.Update.Put<>(next.value(), next.expiresAtMillis(), true);
        }));
    }

    /** Returns the stored names, including expired ones. */
    private List<String> storedNames() {
        List<BinaryString> names = resultOf(cluster.change(
                node,
                KEY,
                pages -> (cell, now) -> new UpdateFunction.Update.Keep<>(
                        decode(withoutTimes(Objects.requireNonNull(cell), pages), 0, pages)
                                .names())));
        return names.stream().map(name -> new String(name.bytes(), UTF_8)).toList();
    }

    /** Removes the header that would hide the expired elements. */
    private static Cell.Live withoutTimes(Cell.Live cell, PageContext pages) {
        if (cell.value().isPaged()) {
            Root root = Root.decode(cell.value(), pages);
            root.setHeader(new byte[0]);
            return cell.withValue(root.encode());
        }
        int headerBytes = ExpiringValue.headerBytes(cell.value());
        byte[] bytes = Arrays.copyOfRange(cell.bytes(), headerBytes, cell.bytes().length);
        bytes[0] = headerBytes == 0 ? bytes[0] : 0;
        return cell.withValue(cell.value().withBytes(bytes));
    }

    /** A survivor without a TTL lets the sweeper empty whole trees. With one, it must delete several batches. */
    @ParameterizedTest
    @CsvSource({"true, 1, 0, 100", "false, 1, 0, 100", "true, 1, 3600000, 300", "false, 2, 3600000, 40"})
    @Tag("slow")
    void deletesOnlyExpiredElementsOfIdleCollection(boolean useHash, int regions, long survivorTtlMillis, int count) {
        start(Mutant.NONE, useHash, regions, "");
        add("kept", 2, survivorTtlMillis);
        add("expiring", count, SOON_MILLIS);
        cluster.run(12);
        assertThat(storedNames()).hasSize(2 + count);
        int pages = cluster.pages().size();
        Cell.Live before = cluster.root(node, KEY);

        assertThat(cluster.audit()).isEmpty();

        assertThat(storedNames()).containsExactlyInAnyOrder("kept0", "kept1");
        assertThat(cluster.pages()).hasSizeLessThan(pages / 4);
        Cell.Live after = cluster.root(node, KEY);
        assertThat(after.expiresAtMillis()).isEqualTo(before.expiresAtMillis());
        assertThat(ExpiringValue.keyExpiresAtMillis(after)).isEqualTo(ExpiringValue.keyExpiresAtMillis(before));
    }

    @ParameterizedTest
    @CsvSource({"NONE, 4", "KEEP_EXPIRED_ELEMENTS, 44", "DELETE_UNEXPIRED_ELEMENTS, 2"})
    void deletesExactlyTheExpiredFields(Mutant mutant, int remaining) {
        start(mutant, true, 1, "");
        add("kept", 2, 0);
        add("late", 2, LATE_MILLIS);
        add("expiring", 40, 1_000);

        cluster.run(15);

        assertThat(storedNames()).hasSize(remaining);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONE", "IGNORE_FLAT_HASH_WRITES"})
    void deletesExpiredFieldOfFlatHash(Mutant mutant) {
        start(mutant, true, 1, "");
        cluster.run(5);
        add("k", 1, 0);
        add("e", 1, 1_000);
        assertThat(cluster.root(node, KEY).kind()).isEqualTo(TypedValue.Kind.HASH);

        cluster.run(10);

        assertThat(storedNames()).isEqualTo(mutant == Mutant.NONE ? List.of("k0") : List.of("k0", "e0"));
    }

    @Test
    void nextReplicaDeletesExpiredMemberOfFlatSet() {
        start(Mutant.NONE, false, 1, "");
        add("k", 1, 0);
        add("e", 1, SOON_MILLIS);
        cluster.world().kill(cluster.replicasOf(KEY).getFirst());
        cluster.run(12);
        assertThat(cluster.root(node, KEY).kind()).isEqualTo(TypedValue.Kind.EXPIRING_SET);

        cluster.run(10);

        assertThat(storedNames()).containsExactly("k0");
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "true, 300", "false, 40"})
    void reportsEachDeletedElementOnce(boolean useHash, int count) {
        start(Mutant.NONE, useHash, 1, "Ehs");
        List<String> reported = new ArrayList<>();
        for (NodeId each : cluster.replicasOf(KEY)) {
            EngineShard shard = cluster.inProcess(
                    each, (process, done) -> done.accept(process.engine().shardOf(KEY)));
            shard.quorum().expiries().setEvents(new ExpiryEvents() {
                @Override
                public Publisher ofElements(Key key, boolean isHashKey, List<byte[]> names) {
                    assertThat(isHashKey).isEqualTo(useHash);
                    return (first, replaced) -> new Publisher.Reservation(
                            first, () -> names.forEach(name -> reported.add(new String(name, UTF_8))));
                }
            });
        }
        add("k", 1, 0);
        add("e", count, SOON_MILLIS);

        cluster.run(25);

        assertThat(storedNames()).containsExactly("k0");
        assertThat(reported).hasSize(count).doesNotHaveDuplicates().allMatch(name -> name.startsWith("e"));
    }
}
