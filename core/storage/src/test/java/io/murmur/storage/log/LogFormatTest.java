package io.murmur.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.Base64;
import org.junit.jupiter.api.Test;

/** Verifies that log segments keep the format of their cluster version. See CONTRIBUTING.md. */
class LogFormatTest {

    @Test
    void writesReleasedFormat() {
        WireWriter entry = new WireWriter();
        LogFormat.writeEntry(
                entry,
                Key.of("cache", "key"),
                new Cell.Live(new Version(7, new NodeId(1, 2)), 9, TypedValue.string(new byte[] {4})));
        int start = LogFormat.HEADER_BYTES + LogFormat.RECORD_HEADER_BYTES;
        ByteBuffer file = ByteBuffer.allocate(start + entry.size());
        file.put(LogFormat.header(3, 100, 5)).put(start, entry.toByteArray());
        LogFormat.writeRecordHeader(file, LogFormat.HEADER_BYTES, entry.size(), 3, 36, 6);

        assertThat(Base64.getEncoder().encodeToString(file.array()))
                .isEqualTo("TXVybUxvZzIAAAAAAAAAAwAAAAAAAABkAAAAAAAAAAW2wJ6cTVJFQwAAAC0AAAAAAAAAAwAAAAAAAAAk"
                        + "AAAAAAAAAAafMg+8BWNhY2hlA2tleQIAAAAAAAAABwAAAAAAAAABAAAAAAAAAAIAAAAAAAAACQEE");
    }
}
