package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ReservedKey;
import io.murmur.model.TaggedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.quorum.paxos.GroupLock;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decision on a multi-key transaction: the last one of its coordinator in its slot, under a key of its own. The change has taken effect, wholly,
 * when this is accepted, though its keys hold {@link GroupLock}s still.
 *
 * @param next what its keys are to hold, null for nothing; empty when the change was given up
 */
record GroupDecision(Version group, Map<Key, Cell.@Nullable Live> next) {

    /** Versions, expiries and lengths take less than this, of each key. */
    private static final int ADDED_BYTES = 64;

    /** Returns the key of a coordinator's decisions in a slot. */
    static Key key(String cache, int slot, NodeId coordinator) {
        return ReservedKey.of(cache, slot, "group of " + coordinator);
    }

    /** Returns the decision that is a key's value; null when there is none. */
    static @Nullable GroupDecision of(Cell.@Nullable Live cell) {
        if (cell == null || TaggedValue.kindOf(cell.value()) != TaggedValue.Kind.DECISION) {
            return null;
        }
        WireReader in = new WireReader(cell.value(), TaggedValue.HEADER_BYTES, cell.value().length);
        Version group = CellCodec.readVersion(in);
        Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
        while (in.remaining() > 0) {
            Key key = CellCodec.readKey(in);
            next.put(key, (Cell.Live) CellCodec.readOptionalCell(in));
        }
        return new GroupDecision(group, next);
    }

    /** Returns how long the value of a decision on this can be, in bytes. */
    static long mostBytes(Map<Key, Cell.@Nullable Live> next) {
        long bytes = ADDED_BYTES;
        for (Map.Entry<Key, Cell.@Nullable Live> entry : next.entrySet()) {
            Cell.Live state = entry.getValue();
            bytes += ADDED_BYTES
                    + entry.getKey().cache().length()
                    + entry.getKey().bytes().length
                    + (state == null ? 0 : state.value().length);
        }
        return bytes;
    }

    byte[] value() {
        WireWriter out = GroupLock.begin(TaggedValue.Kind.DECISION);
        CellCodec.writeVersion(out, group);
        next.forEach((key, state) -> {
            CellCodec.writeKey(out, key);
            CellCodec.writeCell(out, state);
        });
        return out.toByteArray();
    }
}
