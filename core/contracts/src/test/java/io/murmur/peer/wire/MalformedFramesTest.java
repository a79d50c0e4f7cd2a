package io.murmur.peer.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.murmur.model.Slots;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifies that malformed input throws only MalformedException and allocates little memory (invariant 9). Fuzzed frames
 * have valid checksums, as an attacker's would.
 */
class MalformedFramesTest {

    private static final int CASES_PER_SEED = 50_000;

    private final MessageCodec codec = new PeerMessageCodec(new SettableClock(0, 0));
    private final WireWriter out = new WireWriter();
    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void handlesRandomBytesWithBoundedAllocation(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < CASES_PER_SEED; i++) {
            byte[] body = new byte[random.nextInt(200)];
            random.nextBytes(body);
            if (body.length > 0 && random.nextInt(10) > 0) {
                body[0] = (byte) random.nextInt(80);
            }
            assertBoundedAllocation(Frames.framed(body));
        }
    }

    @Property(seed = "5", tries = 400)
    void handlesCorruptMessagesWithBoundedAllocation(@ForAll("messages") Message message, @ForAll long seed) {
        out.clear();
        codec.write(message, out);
        byte[] body = Arrays.copyOfRange(out.toByteArray(), MessageCodec.HEADER_BYTES, out.size());
        Random random = new Random(seed);
        for (int i = 0; i < 500; i++) {
            assertBoundedAllocation(Frames.framed(damaged(body, random)));
        }
    }

    @Provide
    Arbitrary<Message> messages() {
        return Messages.any();
    }

    @Test
    void doesNotAllocateForForgedLength() {
        for (long claimed : List.of(1L << 20, 8L << 20, Integer.MAX_VALUE + 0L, 1L << 32, Long.MAX_VALUE, -1L)) {
            WireWriter body = new WireWriter();
            body.writeByte(11); // PUT
            body.writeLong(1);
            body.writeVarint(1);
            body.writeVarint(1000);
            body.writeText("cache", 64);
            body.writeVarint(claimed);

            assertThat(allocatedBytes(Frames.framed(body.toByteArray()))).isLessThan(16 << 10);
        }
    }

    @Test
    void largeRingAllocatesInProportionToFrameSize() {
        WireWriter body = new WireWriter();
        body.writeByte(22); // ring reply
        body.writeLong(1);
        body.writeVarint(1);
        body.writeVarint(ClusterVersion.CURRENT);
        body.writeLong(1); // the cluster
        body.writeLong(2);
        body.writeVarint(1);
        body.writeVarint(Slots.COUNT);
        body.writeVarint(255);
        body.writeVarint(0);
        for (int partition = 0; partition < Slots.COUNT; partition++) {
            body.writeVarint(0); // no owners
        }
        body.writeVarint(0); // no voters
        for (int partition = 0; partition < Slots.COUNT; partition++) {
            body.writeVarint(0); // epoch delta
        }
        body.writeByte(0); // no transition
        body.writeVarint(0); // no caches
        body.writeVarint(0); // no fixed settings
        body.writeVarint(0); // no fenced nodes
        body.writeVarint(0); // no users
        body.writeByte(0); // no abandoned change
        body.writeVarint(0); // the time
        body.writeVarint(0); // lead over real time
        byte[] frame = Frames.framed(body.toByteArray());

        assertBoundedAllocation(frame);
        assertThat(codec.read(frame)).isNotNull();
    }

    /** Returns a copy of the body with one to three bytes changed, inserted or removed. */
    private static byte[] damaged(byte[] body, Random random) {
        List<Byte> bytes = new ArrayList<>();
        for (byte next : body) {
            bytes.add(next);
        }
        for (int i = random.nextInt(3); i >= 0 && !bytes.isEmpty(); i--) {
            int place = random.nextInt(bytes.size());
            switch (random.nextInt(5)) {
                case 0 -> bytes.set(place, (byte) random.nextInt());
                case 1 -> bytes.set(place, (byte) (bytes.get(place) ^ (1 << random.nextInt(8))));
                case 2 -> bytes.add(place, (byte) random.nextInt());
                case 3 -> bytes.remove(place);
                default -> bytes.set(place, (byte) (random.nextBoolean() ? 0xFF : 0x7F));
            }
        }
        byte[] damaged = new byte[bytes.size()];
        for (int i = 0; i < damaged.length; i++) {
            damaged[i] = bytes.get(i);
        }
        return damaged;
    }

    /**
     * Asserts that a frame either decodes to a re-encodable message or is rejected as malformed, with allocation
     * proportional to its size.
     */
    private void assertBoundedAllocation(byte[] frame) {
        long maxBytes = (16 << 10) + 200L * frame.length;
        long allocated = allocatedBytes(frame);
        if (allocated > maxBytes) {
            allocated = allocatedBytes(frame); // The first measurement may include class loading.
        }
        assertThat(allocated)
                .as("bytes allocated for a frame of %d", frame.length)
                .isLessThanOrEqualTo(maxBytes);
    }

    private long allocatedBytes(byte[] frame) {
        long before = threads.getCurrentThreadAllocatedBytes();
        Message message;
        try {
            message = codec.read(frame);
        } catch (MalformedException e) {
            return threads.getCurrentThreadAllocatedBytes() - before;
        }
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;
        out.clear();
        codec.write(message, out);
        return allocated;
    }
}
