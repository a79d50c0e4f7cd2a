package io.murmur.node.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.transport.AcceptLimit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DescriptorSharesTest {

    @ParameterizedTest
    @CsvSource({"400, 1", "400, 3", "1024, 10", "4096, 100", "32768, 1000", "2147483647, 3"})
    void clientsLeaveDescriptorsForStorageAndPeers(int limit, int nodes) {
        DescriptorShares shares = new DescriptorShares(limit, 100, 8, 256, 10_000, () -> nodes);

        long clients = 3L * AcceptLimit.SPARE_CONNECTIONS
                + shares.httpConnections()
                + shares.respConnections()
                + shares.nativeConnections();
        assertThat(limit - 100 - clients).isGreaterThan(64 + 2L * 9 * (nodes - 1));
    }

    @Test
    void highDescriptorLimitKeepsConfiguredConnectionLimits() {
        DescriptorShares shares = new DescriptorShares(20_000, 100, 8, 256, 10_000, () -> 10);

        assertThat(shares.respConnections()).isEqualTo(10_000);
        assertThat(shares.httpConnections()).isEqualTo(256);
    }
}
