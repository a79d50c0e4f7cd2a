package io.murmur.peer.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.RingCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

class RingCodecTest {

    @Provide
    Arbitrary<Ring> rings() {
        return Messages.of(Ring.class);
    }

    @Property(seed = "1")
    void roundTripsRing(@ForAll("rings") Ring ring) {
        WireReader in = new WireReader(bytes(ring));

        assertThat(RingCodec.readRing(in)).isEqualTo(ring);
        assertThat(in.remaining()).isZero();
    }

    @Test
    void aRingOf200NodesAndThreeReplicasTakesAFewKilobytes() {
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            members.add(
                    new Member(new NodeId(i, i), "node-" + i, "10.0.0." + i, 7000, "r", "zone-" + i % 3, 1 + i % 4));
        }
        Ring ring = RingPlanner.first(1024, 3, members);

        byte[] bytes = bytes(ring);

        assertThat(RingCodec.readRing(new WireReader(bytes))).isEqualTo(ring);
        assertThat(bytes.length).isLessThan(20_000);
    }

    @Test
    void rejectsInvalidPartitionCount() {
        Ring ring = RingPlanner.first(8, 1, List.of(new Member(new NodeId(1, 1), "n", "h", 7000, "r", "z", 1)));
        byte[] bytes = bytes(ring);
        bytes[18] = 7; // the partition count, after the version, the cluster id and the epoch

        assertThatThrownBy(() -> RingCodec.readRing(new WireReader(bytes)))
                .isInstanceOf(MalformedException.class)
                .hasMessageContaining("power of two");
    }

    private static byte[] bytes(Ring ring) {
        WireWriter out = new WireWriter();
        RingCodec.writeRing(out, ring);
        return out.toByteArray();
    }
}
