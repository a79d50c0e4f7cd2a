package io.murmur.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class VersionGeneratorTest {

    @Test
    void lateReportOnlyBoundsTheClusterTime() {
        long second = 1_000_000_000;
        VersionGenerator clock = new VersionGenerator(new SplittableRandom(1));
        clock.syncClock(50_000, 0, 0);

        clock.syncClock(60_000, 13 * second, 3 * second);
        assertThat(clock.clusterMillis(13 * second)).isEqualTo(63_000);

        clock.syncClock(90_000, 23 * second, 3 * second);
        assertThat(clock.clusterMillis(23 * second)).isEqualTo(90_000);
    }

    private static final NodeId NODE = new NodeId(0, 1);
    private static final int CLIENTS = 100;
    private static final int OPERATIONS_PER_CLIENT = 100;

    /** A recently written version that is ahead of the clients' clocks. */
    private final Version seen = new Version(5_000L << 16 | 7, NODE);

    private List<VersionGenerator> clientsThatObservedSameVersion() {
        List<VersionGenerator> clients = new ArrayList<>();
        for (int seed = 0; seed < CLIENTS; seed++) {
            VersionGenerator client = new VersionGenerator(new SplittableRandom(seed));
            client.observe(seen);
            clients.add(client);
        }
        return clients;
    }

    @Test
    void operationIdsAreUniqueAcrossClients() {
        Set<Version> names = new HashSet<>();
        for (VersionGenerator client : clientsThatObservedSameVersion()) {
            for (int i = 0; i < OPERATIONS_PER_CLIENT; i++) {
                names.add(client.nextOperationId(0));
            }
        }

        assertThat(names).hasSize(CLIENTS * OPERATIONS_PER_CLIENT);
    }

    @Test
    void versionsDifferAfterObservingSameWrite() {
        Set<Version> versions = new HashSet<>();
        clientsThatObservedSameVersion().forEach(client -> versions.add(client.nextCellVersion(0)));

        assertThat(versions).hasSize(CLIENTS).allMatch(version -> version.isAfter(seen));
    }

    @Test
    void versionsIncreaseWithoutDriftingFarAhead() {
        VersionGenerator stamps = new VersionGenerator(new SplittableRandom(1));
        stamps.syncClock(5_000, 0, 0);
        Version last = stamps.nextCellVersion(0);
        for (int i = 0; i < 1_000; i++) {
            stamps.observe(new Version(last.timestamp() + 1, NODE));
            Version next = stamps.nextCellVersion(0);
            assertThat(next.isAfter(last)).isTrue();
            last = next;
        }

        assertThat(last.wallMillis()).isLessThan(5_000 + 20);
    }
}
