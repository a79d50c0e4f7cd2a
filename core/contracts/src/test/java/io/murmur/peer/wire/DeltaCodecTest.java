package io.murmur.peer.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class DeltaCodecTest {

    @Property
    void restoresAnyTarget(@ForAll Random random, @ForAll @IntRange(min = 4, max = 20) int minCopyBytes) {
        byte[] base = bytes(random, random.nextInt(1 << random.nextInt(13)));
        ByteArrayOutputStream target = new ByteArrayOutputStream();
        for (int left = random.nextInt(8); left > 0; left--) {
            byte[] source = random.nextBoolean() ? base : target.toByteArray();
            target.writeBytes(bytes(random, random.nextInt(3) * random.nextInt(30)));
            target.writeBytes(random.nextBoolean() ? source : edit(source, random));
        }

        WireReader in = new WireReader(delta(base, target.toByteArray(), minCopyBytes));

        assertThat(DeltaCodec.read(in, base, target.size())).isEqualTo(target.toByteArray());
        in.expectEnd();
    }

    /** The search takes long steps through the noise, and then returns to the start of the run. */
    @Example
    void restoresARunThatFollowsNoise() {
        Random random = new Random(1);
        for (int length = 0; length < 1_000; length++) {
            byte[] target = Arrays.copyOf(noise(random, length), length + 300);

            WireReader in = new WireReader(delta(new byte[0], target, 4));

            assertThat(DeltaCodec.read(in, new byte[0], target.length)).isEqualTo(target);
        }
    }

    @Property(tries = 5_000)
    void damagedDeltaOrWrongBaseIsMalformedOrStaysWithinTheLimit(@ForAll Random random) {
        byte[] base = bytes(random, random.nextInt(300));
        byte[] delta = delta(base, edit(edit(base, random), random), 4);
        delta[random.nextInt(delta.length)] = (byte) random.nextInt();
        WireReader in = new WireReader(random.nextBoolean() ? delta : edit(delta, random));

        try {
            assertThat(DeltaCodec.read(in, random.nextBoolean() ? base : edit(base, random), 400))
                    .hasSizeLessThanOrEqualTo(400);
        } catch (MalformedException expected) {
            // No other exception is allowed.
        }
    }

    @Example
    void rejectsTargetAboveTheLimit() {
        byte[] base = new byte[100];
        WireReader in = new WireReader(delta(base, base, 4));

        assertThatThrownBy(() -> DeltaCodec.read(in, base, 99)).isInstanceOf(MalformedException.class);
    }

    /** A new field changes the header and the middle of a hash. Another value may contain both versions. */
    @Example
    void smallChangeHasSmallDelta() {
        Random random = new Random(1);
        for (int run = 0; run < 200; run++) {
            byte[] base = run % 2 == 0 ? json(random, 2_000 << (run % 7)) : noise(random, 2_000 << (run % 7));
            byte[] changed = edit(base, random);
            changed[1]++;
            int minCopyBytes = (int) Math.sqrt(base.length);
            ByteArrayOutputStream both = new ByteArrayOutputStream();
            for (byte[] part : new byte[][] {noise(random, 80), base, noise(random, 30), changed, noise(random, 5)}) {
                both.writeBytes(part);
            }

            assertThat(delta(base, base, minCopyBytes).length).isLessThan(10);
            assertThat(delta(base, changed, minCopyBytes).length).isLessThan(50 + minCopyBytes);
            // Without a common start or end, the search is a heuristic that can miss a short range.
            assertThat(delta(base, both.toByteArray(), minCopyBytes).length).isLessThan(base.length / 4);
            assertThat(delta(both.toByteArray(), changed, minCopyBytes).length).isLessThan(base.length / 4);
        }
    }

    private static byte[] delta(byte[] base, byte[] target, int minCopyBytes) {
        WireWriter out = new WireWriter();
        DeltaCodec.write(out, base, target, minCopyBytes);
        return out.toByteArray();
    }

    /** Replaces fewer than 20 bytes at one position with fewer than 20 others. */
    private static byte[] edit(byte[] bytes, Random random) {
        int from = random.nextInt(bytes.length + 1);
        int to = Math.min(bytes.length, from + random.nextInt(20));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(bytes, 0, from);
        out.writeBytes(noise(random, random.nextInt(20)));
        out.write(bytes, to, bytes.length - to);
        return out.toByteArray();
    }

    /** Returns bytes with 0 to 8 random bits each. */
    private static byte[] bytes(Random random, int length) {
        byte[] bytes = noise(random, length);
        byte mask = (byte) (0xFF >> random.nextInt(9));
        for (int i = 0; i < length; i++) {
            bytes[i] &= mask;
        }
        return bytes;
    }

    private static byte[] noise(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static byte[] json(Random random, int length) {
        StringBuilder text = new StringBuilder();
        while (text.length() < length) {
            text.append("{\"customer\":").append(random.nextInt(100_000)).append(",\"status\":\"delivered\"},");
        }
        return Arrays.copyOf(text.toString().getBytes(UTF_8), length);
    }
}
