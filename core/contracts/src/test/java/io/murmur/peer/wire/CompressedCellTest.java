package io.murmur.peer.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that only nodes exchange compressed values. */
class CompressedCellTest {
    private static final Version VERSION = new Version(7, new NodeId(1, 2));
    private static final TypedValue PLAIN = TypedValue.string(new byte[10_000]);
    private static final TypedValue COMPRESSED = PLAIN.compress();

    @Test
    void cellKeepsItsStoredForm() {
        WireWriter out = new WireWriter();
        CellCodec.writeCell(out, new Cell.Live(VERSION, Cell.NEVER, COMPRESSED));

        TypedValue read = ((Cell.Live) CellCodec.readCell(new WireReader(out.toByteArray()))).value();

        assertThat(read.storedBytes()).hasSizeLessThan(100).isEqualTo(COMPRESSED.storedBytes());
        assertThat(read).isEqualTo(PLAIN);
    }

    @Test
    void repliesToClientsDoNotDependOnTheForm() {
        assertThat(replies(COMPRESSED)).isEqualTo(replies(PLAIN));
    }

    private static byte[] replies(TypedValue value) {
        ClientReply.Value read = new ClientReply.Value(new Cell.Live(VERSION, Cell.NEVER, value), VERSION, 2);
        List<ClientReply.Result> results = List.of(
                read,
                new ClientReply.Changed(true, value, VERSION),
                new ClientReply.ChangedKeys(1, 1, 1, true, List.of(Key.of("c", "k")), List.of(Optional.of(read))));
        WireWriter out = new WireWriter();
        new PeerMessageCodec(new SettableClock(0, 0)).write(new ClientReply.Many(1, 1, results), out);
        return out.toByteArray();
    }

    @Test
    void rejectsCompressedValueFromClient() {
        WireWriter out = new WireWriter();
        out.writeByte(COMPRESSED.storedCode());
        out.writeBytes(COMPRESSED.storedBytes(), Limits.VALUE_CEILING_BYTES);

        assertThatThrownBy(() -> CellCodec.readValue(new WireReader(out.toByteArray())))
                .isInstanceOf(MalformedException.class);
    }
}
