package io.murmur.quorum.plan;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.protocol.ClientReply;
import io.murmur.quorum.ShardTestBench;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests requests whose replicas the failure detector has given up, although their connections work. */
class SlowReplicasTest {

    private final ShardTestBench bench = new ShardTestBench();

    @Test
    void usesReachableReplicasIfTheQuorumNeedsThem() {
        bench.dead.addAll(List.of(SECOND, THIRD));
        bench.reachable.add(THIRD);

        bench.put("value", Consistency.QUORUM);
        bench.acknowledge(THIRD);

        assertThat(bench.result()).isInstanceOf(ClientReply.Written.class);
        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsOnly(THIRD);
    }

    @Test
    void skipsReachableReplicaIfOthersSuffice() {
        bench.dead.add(THIRD);
        bench.reachable.add(THIRD);

        bench.put("value", Consistency.QUORUM);

        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsOnly(SECOND);
    }
}
