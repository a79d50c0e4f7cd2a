package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.TransactionLock;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the values restored from a backup that was taken during a transaction. */
final class BackupValueResolverTest {

    private static final NodeId COORDINATOR = new NodeId(1, 7);
    private static final Key KEY = Key.of("default", "{a}1");
    private static final Key OTHER = Key.of("default", "{a}2");
    private static final Key DECISIONS = TransactionDecision.key("default", KEY.slot(), COORDINATOR, false);

    private static Cell.Live cell(long timestamp, byte... value) {
        return cell(timestamp, TypedValue.string(value));
    }

    private static Cell.Live cell(long timestamp, TypedValue value) {
        return new Cell.Live(new Version(timestamp, COORDINATOR), Cell.NEVER, value);
    }

    private static Cell.Live locked(long transactionId, Cell.@Nullable Live previous) {
        return cell(
                transactionId, new TransactionLock(new Version(transactionId, COORDINATOR), previous, null).value());
    }

    private static Cell.@Nullable Live saved(Cell cell, long transactionId, Map<Key, Cell.@Nullable Live> decided)
            throws IOException {
        Cell decision = cell(
                transactionId + 1,
                new TransactionDecision(new Version(transactionId, COORDINATOR), decided, Map.of()).value());
        return BackupValueResolver.of(KEY, cell, key -> key.equals(DECISIONS) ? decision : null);
    }

    @Test
    void committedTransactionYieldsNewValue() throws Exception {
        Map<Key, Cell.@Nullable Live> next = new HashMap<>();
        next.put(KEY, cell(5, (byte) 2));
        next.put(OTHER, null);
        assertThat(saved(locked(5, cell(1, (byte) 1)), 5, next)).isEqualTo(cell(5, (byte) 2));
    }

    @Test
    void undecidedOrAbortedTransactionYieldsPreviousValue() throws Exception {
        Cell.Live previous = cell(1, (byte) 1);
        assertThat(saved(locked(5, previous), 5, Map.of())).isEqualTo(previous);
        assertThat(saved(locked(5, previous), 3, Map.of(KEY, cell(3, (byte) 9))))
                .isEqualTo(previous);
        assertThat(BackupValueResolver.of(KEY, locked(5, null), key -> null)).isNull();
    }

    @Test
    void crossSlotLockUsesTheDecisionThatItNames() throws Exception {
        Version id = new Version(5, COORDINATOR);
        Key named = Key.of("other", "decision");
        TransactionLock lock = new TransactionLock(
                id, cell(1, (byte) 1), "east", new TransactionLock.CrossSlot(named, Version.ZERO, id, 2));
        Cell locked = cell(5, lock.value());
        Cell decision = cell(6, new TransactionDecision(id, Map.of(KEY, cell(5, (byte) 2)), Map.of()).value());

        assertThat(TransactionLock.of(locked)).isEqualTo(lock);
        assertThat(BackupValueResolver.of(KEY, locked, Map.of(named, decision)::get))
                .isEqualTo(cell(5, (byte) 2));
        assertThat(BackupValueResolver.of(KEY, locked, Map.of(DECISIONS, decision)::get))
                .isEqualTo(lock.previous());
    }

    @Test
    void omitsTombstonesAndDecisions() throws Exception {
        assertThat(BackupValueResolver.of(KEY, cell(1, (byte) 1), key -> null)).isEqualTo(cell(1, (byte) 1));
        assertThat(BackupValueResolver.of(KEY, new Cell.Tombstone(new Version(1, COORDINATOR)), key -> null))
                .isNull();
        Cell.Live decision = cell(1, new TransactionDecision(new Version(1, COORDINATOR), Map.of(), Map.of()).value());
        assertThat(BackupValueResolver.of(DECISIONS, decision, key -> null)).isNull();
    }
}
