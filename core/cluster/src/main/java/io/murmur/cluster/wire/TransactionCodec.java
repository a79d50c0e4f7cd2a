package io.murmur.cluster.wire;

import io.murmur.cluster.message.TransactionMessage;
import io.murmur.cluster.message.TransactionMessage.Changes;
import io.murmur.cluster.message.TransactionMessage.Join;
import io.murmur.cluster.message.TransactionMessage.Offer;
import io.murmur.cluster.message.TransactionMessage.Outcome;
import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.FieldCodec;
import io.murmur.protocol.wire.HeaderCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Encodes and decodes {@link TransactionMessage}s. */
final class TransactionCodec {

    private static final int JOIN = 112;
    private static final int OFFER = 113;
    private static final int CHANGES = 114;
    private static final int OUTCOME = 115;

    private static final List<Verdict> VERDICTS = List.of(Verdict.values());

    private TransactionCodec() {}

    static boolean isType(int type) {
        return type >= JOIN && type <= OUTCOME;
    }

    static void write(WireWriter out, TransactionMessage message, HeaderCodec header) {
        if (message instanceof Join m) {
            header.writeRequest(out, JOIN, m);
            writeKeys(out, m.keys());
            FieldCodec.writeBoolean(out, m.isLocal());
            FieldCodec.writeBoolean(out, m.isCrossSlot());
        } else if (message instanceof Offer m) {
            HeaderCodec.writeReply(out, OFFER, m);
            out.writeLong(m.changesId());
            CellCodec.writeVersion(out, m.transactionId());
            CellCodec.writeKey(out, m.decisionKey());
            writeCells(out, m.cells());
        } else if (message instanceof Changes m) {
            HeaderCodec.writeReply(out, CHANGES, m);
            writeCells(out, m.cells());
            writeKeys(out, m.guessed());
        } else if (message instanceof Outcome m) {
            HeaderCodec.writeReply(out, OUTCOME, m);
            FieldCodec.writeOptionalVersion(out, m.transactionId());
            out.writeCount(VERDICTS.indexOf(m.verdict()), VERDICTS.size() - 1);
            out.writeCount(m.holders(), Ring.MAX_OWNERS);
        } else {
            throw new IllegalStateException("unknown transaction message type: " + message);
        }
    }

    static TransactionMessage read(int type, WireReader in, HeaderCodec header) {
        long id = in.readLong();
        long epoch = in.readVarint();
        return switch (type) {
            case JOIN -> new Join(id, epoch, header.readDeadline(in), readKeys(in), in.readBoolean(), in.readBoolean());
            case OFFER ->
                new Offer(id, epoch, in.readLong(), CellCodec.readVersion(in), CellCodec.readKey(in), readCells(in));
            case CHANGES ->
                new Changes(
                        id,
                        epoch,
                        readCells(in),
                        FieldCodec.readList(in, TransactionMessage.MAX_KEYS, CellCodec::readKey));
            case OUTCOME ->
                new Outcome(
                        id,
                        epoch,
                        FieldCodec.readOptionalVersion(in),
                        VERDICTS.get(in.readCount(VERDICTS.size() - 1)),
                        in.readCount(Ring.MAX_OWNERS));
            default -> throw new MalformedException("unknown transaction message type: " + type);
        };
    }

    private static void writeKeys(WireWriter out, List<Key> keys) {
        out.writeCount(keys.size(), TransactionMessage.MAX_KEYS);
        keys.forEach(key -> CellCodec.writeKey(out, key));
    }

    private static List<Key> readKeys(WireReader in) {
        List<Key> keys = FieldCodec.readList(in, TransactionMessage.MAX_KEYS, CellCodec::readKey);
        if (keys.isEmpty()) {
            throw new MalformedException("request to join a transaction has no keys");
        }
        return keys;
    }

    private static void writeCells(WireWriter out, Map<Key, Cell> cells) {
        out.writeCount(cells.size(), TransactionMessage.MAX_KEYS);
        cells.forEach((key, cell) -> {
            CellCodec.writeKey(out, key);
            CellCodec.writeCell(out, cell);
        });
    }

    private static Map<Key, Cell> readCells(WireReader in) {
        Map<Key, Cell> cells = new LinkedHashMap<>();
        for (int left = in.readCount(TransactionMessage.MAX_KEYS); left > 0; left--) {
            cells.put(CellCodec.readKey(in), CellCodec.readCell(in));
        }
        return cells;
    }
}
