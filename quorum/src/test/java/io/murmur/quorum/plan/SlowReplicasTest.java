package io.murmur.quorum.plan;

import static io.murmur.quorum.ShardTestBench.SECOND;
import static io.murmur.quorum.ShardTestBench.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.protocol.ClientReply;
import io.murmur.quorum.ShardTestBench;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests requests whose replicas the failure detector has given up, although their connections work. */
class SlowReplicasTest {

    private final ShardTestBench bench = new ShardTestBench().warmUp();

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void usesReachableReplicasIfTheQuorumNeedsThem(Consistency.Named level) {
        bench.dead.addAll(List.of(SECOND, THIRD));
        bench.reachable.add(THIRD);

        bench.put("value", level);
        bench.acknowledge(THIRD);

        assertThat(bench.result()).isInstanceOf(ClientReply.Written.class);
        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsOnly(THIRD);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO", "QUORUM"})
    void skipsReachableReplicaIfOthersSuffice(Consistency.Named level) {
        bench.dead.add(THIRD);
        bench.reachable.add(THIRD);

        bench.put("value", level);

        assertThat(bench.sent).extracting(ShardTestBench.Sent::to).containsOnly(SECOND);
    }
}
