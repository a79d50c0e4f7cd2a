package io.murmur.migration.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.murmur.migration.redis.RedisSource.Shard;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.HostAndPort;

class ClusterNodeLineTest {
    private static List<Shard> shards(String reply) throws IOException {
        return RedisSource.toShards(ClusterNodeLine.parseAll(reply, new HostAndPort("seed", 1)));
    }

    @Test
    void findsLiveMasters() throws IOException {
        assertThat(shards("""
                        a 10.0.0.1:7000@17000,one,shard-id=x myself,master - 0 0 1 connected 0-99 101 [5->-b] [100-<-b]
                        b ::1:7001@17001,,tls-port=0 master - 0 0 2 connected 100 102-16383
                        c 10.0.0.3:7002@17002 slave,fail a 0 0 1 disconnected
                        d 10.0.0.4:7003@17003 master - 0 0 0 connected
                        e 10.0.0.5:7004@17004 master,fail - 0 0 0 disconnected
                        f 10.0.0.6:7005@17005 handshake - 0 0 0 disconnected
                        g :0@0 master,noaddr - 0 0 0 disconnected
                        """))
                .extracting(
                        Shard::master, Shard::nodeIds, shard -> shard.slots().cardinality())
                .containsExactlyInAnyOrder(
                        tuple(new HostAndPort("one", 7000), Set.of("a", "c"), 101),
                        tuple(new HostAndPort("::1", 7001), Set.of("b"), 16283),
                        tuple(new HostAndPort("10.0.0.4", 7003), Set.of("d"), 0));
    }

    @Test
    void singleNodeHasTheHostThatWasAsked() throws IOException {
        assertThat(shards("a :7000@17000 myself,master - 0 0 1 connected 0-16383"))
                .extracting(Shard::master)
                .containsExactly(new HostAndPort("seed", 7000));
    }

    @Test
    void failsWhileSlotHasNoLiveMaster() {
        assertThatThrownBy(() -> shards("""
                        a 10.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-99
                        b 10.0.0.2:7000@17000 master,fail - 0 0 2 disconnected 100-16383
                        """))
                .isExactlyInstanceOf(IOException.class)
                .hasMessageContaining("slot 100");
    }
}
