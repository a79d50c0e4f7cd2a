package io.murmur.storage.log;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.VoteHeader;
import io.murmur.spi.VotedKey;
import java.util.List;
import java.util.Objects;

/** An entry of the commit log that changes the {@linkplain io.murmur.spi.VoteLog votes}. */
public sealed interface VoteEntry {

    /** The first byte of an entry. No key starts with it, because the names of caches are shorter. */
    int MARKER = 0xFF;

    int VOTED = 1;
    int COMMITTED = 2;
    int REMOVED = 3;

    /** The levels of decision records. The index is the stored code. */
    List<Consistency> LEVELS = List.of(Consistency.SERIAL, Consistency.LOCAL_SERIAL, Consistency.EACH_QUORUM);

    /** Writes the entry after its marker. */
    void write(WireWriter out);

    /** A yes vote. It may be logged again, so that its segment can be deleted. */
    record Voted(VoteHeader header, List<VotedKey> keys) implements VoteEntry {
        @Override
        public void write(WireWriter out) {
            out.writeByte(VOTED);
            CellCodec.writeVersion(out, header.id());
            CellCodec.writeKey(out, Objects.requireNonNull(header.decisionKey()));
            out.writeByte(LEVELS.indexOf(header.level()));
            out.writeVarint(header.replicas().size());
            header.replicas().forEach(node -> CellCodec.writeNode(out, node));
            writeSlots(out, header.slots());
            out.writeVarint(keys.size());
            for (VotedKey key : keys) {
                CellCodec.writeKey(out, key.key());
                CellCodec.writeCell(out, key.cell());
            }
        }
    }

    /** Makes the cells of a transaction's votes visible. */
    record Committed(Version id) implements VoteEntry {
        @Override
        public void write(WireWriter out) {
            out.writeByte(COMMITTED);
            CellCodec.writeVersion(out, id);
        }
    }

    /** Removes a transaction's votes from these slots. They do not name a shard, because the next start may have others. */
    record Removed(Version id, List<Integer> slots) implements VoteEntry {
        @Override
        public void write(WireWriter out) {
            out.writeByte(REMOVED);
            CellCodec.writeVersion(out, id);
            writeSlots(out, slots);
        }
    }

    /** Reads an entry after its marker. */
    static VoteEntry read(WireReader in) {
        int type = in.readByte();
        Version id = CellCodec.readVersion(in);
        return switch (type) {
            case VOTED ->
                new Voted(
                        new VoteHeader(
                                id,
                                CellCodec.readKey(in),
                                LEVELS.get(in.readCount(LEVELS.size() - 1)),
                                FieldCodec.readList(in, Ring.MAX_OWNERS, CellCodec::readNode),
                                readSlots(in)),
                        FieldCodec.readList(in, in.remaining(), VoteEntry::readKey));
            case COMMITTED -> new Committed(id);
            case REMOVED -> new Removed(id, readSlots(in));
            default -> throw new MalformedException("unknown type of log entry: " + type);
        };
    }

    private static VotedKey readKey(WireReader in) {
        Key key = CellCodec.readKey(in);
        Cell cell = CellCodec.readOptionalCell(in);
        return VotedKey.logged(key, cell);
    }

    private static void writeSlots(WireWriter out, List<Integer> slots) {
        out.writeVarint(slots.size());
        slots.forEach(out::writeVarint);
    }

    private static List<Integer> readSlots(WireReader in) {
        return FieldCodec.readList(in, in.remaining(), from -> from.readCount(Slots.COUNT - 1));
    }
}
