package io.murmur.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import java.nio.ByteBuffer;
import java.util.Base64;
import org.junit.jupiter.api.Test;

/** Verifies that hint files keep the format of their cluster version. See CONTRIBUTING.md. */
class HintFormatTest {

    @Test
    void writesReleasedFormat() {
        byte[] hint = new HintFormat.Payload(
                        Key.of("cache", "key"),
                        new Cell.Live(new Version(7, new NodeId(1, 2)), 9, TypedValue.string(new byte[] {4})),
                        5,
                        true)
                .toBytes();
        ByteBuffer file = ByteBuffer.allocate(HintFormat.HEADER_BYTES + HintFormat.recordBytes(hint.length));
        file.put(HintFormat.header(new HintFormat.Name(new NodeId(3, 4), 0, 6)));
        HintFormat.putRecord(file, hint, 6, 36);

        assertThat(Base64.getEncoder().encodeToString(file.array()))
                .isEqualTo("TXVybUhpbjEAAAAAAAAABgAAAAAAAAADAAAAAAAAAAToC0BGTUhOVAAAAC8AAAAAAAAABgAAAAAAAAAk"
                        + "pDdz1QEFBWNhY2hlA2tleQIAAAAAAAAABwAAAAAAAAABAAAAAAAAAAIAAAAAAAAACQEE");
    }
}
