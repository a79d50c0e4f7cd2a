package io.murmur.storage.log;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;

/** Builds what a malicious client could store as a value: log records with valid checksums. */
public final class ForgedRecords {

    private ForgedRecords() {}

    /** Returns an unsalted record for each of the first segments. Each claims that its whole segment was synced. */
    public static byte[] of(Key key, Cell cell, int segments) {
        WireWriter write = new WireWriter();
        LogFormat.writeEntry(write, key, cell);
        ByteBuffer records = ByteBuffer.allocate(segments * (LogFormat.RECORD_HEADER_BYTES + write.size()));
        for (int segment = 1; segment <= segments; segment++) {
            int from = records.position();
            write.copyTo(records.position(from + LogFormat.RECORD_HEADER_BYTES));
            LogFormat.writeRecordHeader(records, from, write.size(), segment, Integer.MAX_VALUE, 0);
        }
        return records.array();
    }
}
