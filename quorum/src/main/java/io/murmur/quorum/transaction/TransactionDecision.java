package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Limits;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.quorum.paxos.TransactionLock;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The commit or abort record of a coordinator's last transaction in a slot or lane, stored under its own key. The whole
 * transaction takes effect when this record is accepted, although its keys still hold {@link TransactionLock}s.
 *
 * @param newValues the new value of each key, with null for a deletion; empty if the transaction was aborted
 * @param receipts for each recent {@linkplain TransactionGuest guest}, the last committed transaction that included or
 *     registered it. Later decisions, including aborts, copy the receipts.
 */
record TransactionDecision(
        Version transactionId, Map<Key, Cell.@Nullable Live> newValues, Map<NodeId, Version> receipts) {

    /** Precedes a receipt. A key starts with the length of its cache's name, which is never 0. */
    private static final int RECEIPT_TAG = 0;

    /** Upper bound on the bytes per key for the version, the expiry and the lengths. */
    private static final int OVERHEAD_BYTES = 64;

    /**
     * Returns the key of a coordinator's decisions in a slot.
     *
     * @param isLocal whether they are made at LOCAL_SERIAL, whose majorities need not intersect those of SERIAL
     */
    static Key key(String cache, int slot, NodeId coordinator, boolean isLocal) {
        return Key.inSlot(cache, KeyKind.DECISION, slot, (isLocal ? "local group of " : "group of ") + coordinator);
    }

    /** Returns the key of the decision that determines the outcome of a lock on {@code locked}. */
    static Key keyOf(Key locked, TransactionLock lock) {
        return lock.crossSlot() != null
                ? lock.crossSlot().decisionKey()
                : key(locked.cache(), locked.slot(), lock.transactionId().node(), lock.region() != null);
    }

    /** Decodes the decision in a cell, or returns null if the cell is not a decision. */
    static @Nullable TransactionDecision of(Cell.@Nullable Live cell) {
        if (cell == null || cell.kind() != TypedValue.Kind.DECISION) {
            return null;
        }
        WireReader in = new WireReader(cell.bytes());
        Version transactionId = CellCodec.readVersion(in);
        Map<Key, Cell.@Nullable Live> newValues = new LinkedHashMap<>();
        Map<NodeId, Version> receipts = new LinkedHashMap<>();
        while (in.remaining() > 0) {
            if (cell.bytes()[in.position()] == RECEIPT_TAG) {
                in.readByte();
                receipts.put(CellCodec.readNode(in), CellCodec.readVersion(in));
            } else {
                newValues.put(CellCodec.readKey(in), (Cell.Live) CellCodec.readOptionalCell(in));
            }
        }
        return new TransactionDecision(transactionId, newValues, receipts);
    }

    /** Returns a commit record. Omits the receipts if they do not fit, which can only make a guest's outcome unknown. */
    static TransactionDecision commit(
            Version transactionId, Map<Key, Cell.@Nullable Live> newValues, Map<NodeId, Version> receipts) {
        long bytes = maxEncodedBytes(newValues) + (long) receipts.size() * OVERHEAD_BYTES;
        return new TransactionDecision(
                transactionId, newValues, bytes <= Limits.VALUE_CEILING_BYTES ? receipts : Map.of());
    }

    /** Returns an upper bound on the encoded size of a decision with these values. */
    static long maxEncodedBytes(Map<Key, Cell.@Nullable Live> newValues) {
        long bytes = OVERHEAD_BYTES;
        for (Map.Entry<Key, Cell.@Nullable Live> entry : newValues.entrySet()) {
            Cell.Live state = entry.getValue();
            bytes += OVERHEAD_BYTES
                    + entry.getKey().cache().length()
                    + entry.getKey().bytes().length
                    + (state == null ? 0 : state.value().length());
        }
        return bytes;
    }

    /** Returns this decision without the keys of unknown caches. */
    TransactionDecision within(Caches caches) {
        Map<Key, Cell.@Nullable Live> known = new LinkedHashMap<>(newValues);
        known.keySet().removeIf(key -> caches.get(key.cache()) == null);
        return new TransactionDecision(transactionId, known, receipts);
    }

    TypedValue value() {
        WireWriter out = new WireWriter();
        CellCodec.writeVersion(out, transactionId);
        newValues.forEach((key, state) -> {
            CellCodec.writeKey(out, key);
            CellCodec.writeCell(out, state);
        });
        receipts.forEach((guest, receipt) -> {
            out.writeByte(RECEIPT_TAG);
            CellCodec.writeNode(out, guest);
            CellCodec.writeVersion(out, receipt);
        });
        return new TypedValue(TypedValue.Kind.DECISION, out.toByteArray());
    }
}
