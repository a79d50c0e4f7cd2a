package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.NodeId;
import io.murmur.model.Version;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class StampsTest {

    private static final NodeId NODE = new NodeId(0, 1);
    private static final int CLIENTS = 100;
    private static final int EACH = 100;

    /** What nodes have written lately, ahead of the clocks of clients. */
    private final Version seen = new Version(5_000L << 16 | 7, NODE);

    private List<Stamps> clientsThatHaveSeenTheSame() {
        List<Stamps> clients = new ArrayList<>();
        for (int seed = 0; seed < CLIENTS; seed++) {
            Stamps client = new Stamps(new SplittableRandom(seed));
            client.observe(seen);
            clients.add(client);
        }
        return clients;
    }

    @Test
    void noTwoClientsGiveTheSameNameToAnOperation() {
        Set<Version> names = new HashSet<>();
        for (Stamps client : clientsThatHaveSeenTheSame()) {
            for (int i = 0; i < EACH; i++) {
                names.add(client.name(0));
            }
        }

        assertThat(names).hasSize(CLIENTS * EACH);
    }

    @Test
    void clientsThatHaveSeenTheSameWriteGoOnApart() {
        Set<Version> versions = new HashSet<>();
        clientsThatHaveSeenTheSame().forEach(client -> versions.add(client.next(NODE, 0)));

        assertThat(versions).hasSizeGreaterThan(CLIENTS * 8 / 10).allMatch(version -> version.isAfter(seen));
    }

    @Test
    void eachVersionIsGreaterThanWhatWasSeenAndNotFarAhead() {
        Stamps stamps = new Stamps(new SplittableRandom(1));
        stamps.learn(5_000, 0);
        Version last = stamps.next(NODE, 0);
        for (int i = 0; i < 1_000; i++) {
            stamps.observe(new Version(last.timestamp() + 1, NODE));
            Version next = stamps.next(NODE, 0);
            assertThat(next.isAfter(last)).isTrue();
            last = next;
        }

        assertThat(last.wallMillis()).isLessThan(5_000 + 20);
    }
}
