package io.murmur.peer.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.legacy.Protocol7;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.StepResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

class Protocol7TraceTest {

    @Test
    void oldClientSeesReadLeaseAsDigest() {
        assertThat(Protocol7.translate(replyWith(StepResponse.Plain.LEASED)))
                .isEqualTo(replyWith(StepResponse.Plain.DIGEST));
    }

    private static ClientReply replyWith(StepResponse response) {
        NodeId node = new NodeId(1, 1);
        Trace.TracedCall step =
                new Trace.TracedCall(node, Trace.Action.DIGEST, null, Trace.Reason.LEVEL, 1, 2, 3, response);
        Trace trace = new Trace(
                Trace.Kind.GET,
                Key.of("cache", "key"),
                4,
                node,
                Consistency.QUORUM,
                5,
                6,
                new Trace.RequestOutcome.Done(2),
                List.of(step),
                0);
        return new ClientReply.One(7, 8, new ClientReply.Value(null, null, 2, List.of()), trace);
    }
}
