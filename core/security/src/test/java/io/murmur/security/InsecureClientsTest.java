package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.security.InsecureClients.Client;
import io.murmur.security.InsecureClients.Entry;
import io.murmur.security.InsecureClients.Protocol;
import org.junit.jupiter.api.Test;

class InsecureClientsTest {

    private long nanos;
    private final InsecureClients clients = new InsecureClients(() -> nanos);

    private static Client named(String name) {
        return new Client(Protocol.REDIS, "10.0.0.1", name, true, false);
    }

    @Test
    void listsClientUntilAMinuteAfterItsLastConnection() {
        Runnable closeFirst = clients.opened(named("shop"));
        clients.opened(named("shop")).run();
        nanos += 2 * InsecureClients.RETENTION_NANOS;
        assertThat(clients.list()).containsExactly(new Entry(named("shop"), 1, 0));

        closeFirst.run();
        nanos += InsecureClients.RETENTION_NANOS - 1;
        assertThat(clients.list()).containsExactly(new Entry(named("shop"), 0, 59_999));

        nanos++;
        assertThat(clients.list()).isEmpty();
        assertThat(clients.total()).isEqualTo(2);
    }

    @Test
    void boundsClientsAndNamesButCountsAllConnections() {
        for (int i = 0; i < 1000; i++) {
            clients.opened(named(i + "\n" + "x".repeat(1000)));
        }

        assertThat(clients.list())
                .hasSize(InsecureClients.MAX_CLIENTS + 1)
                .allMatch(entry -> entry.client().name().matches("[ -~]{0,64}"));
        assertThat(clients.list().stream().mapToInt(Entry::connections).sum()).isEqualTo(1000);
    }
}
