package io.murmur.peer.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.peer.GossipMessage;
import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GossipCodecTest {

    private final MessageCodec codec = new PeerMessageCodec(new SettableClock(0, 0));

    @Provide
    Arbitrary<GossipMessage> gossip() {
        return Messages.of(GossipMessage.class);
    }

    @Property(seed = "1", tries = 200)
    void computedDigestSizeMatchesEncodedSize(@ForAll("pongs") GossipMessage.Pong pong) {
        assertThat(frameBytes(new GossipMessage.Ping(1)) + GossipCodec.digestBytes(pong.digest()))
                .isEqualTo(frameBytes(pong));
    }

    @Provide
    Arbitrary<GossipMessage.Pong> pongs() {
        return gossip().filter(GossipMessage.Pong.class::isInstance).map(GossipMessage.Pong.class::cast);
    }

    private int frameBytes(GossipMessage message) {
        WireWriter out = new WireWriter();
        codec.write(message, out);
        return out.size();
    }

    @ParameterizedTest
    @ValueSource(classes = {GossipMessage.Syn.class, GossipMessage.Ack.class})
    void rejectsEntryCountLargerThanBody(Class<?> type) {
        WireWriter body = new WireWriter();
        body.writeByte(typeCode(type));
        body.writeLong(1);
        body.writeVarint(GossipMessage.MAX_ENTRIES);

        assertMalformed(body);
    }

    @Test
    void rejectsNegativeHeartbeat() {
        WireWriter body = new WireWriter();
        body.writeByte(typeCode(GossipMessage.Pong.class));
        body.writeLong(1);
        body.writeLong(2);
        body.writeLong(3);
        for (long number : List.of(1L, -1L, 1L, 1L)) {
            body.writeVarint(number);
        }

        assertMalformed(body);
    }

    private void assertMalformed(WireWriter body) {
        assertThatThrownBy(() -> codec.read(Frames.framed(body.toByteArray()))).isInstanceOf(MalformedException.class);
    }

    private static int typeCode(Class<?> type) {
        return type.getAnnotation(Wire.class).value();
    }
}
