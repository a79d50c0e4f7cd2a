package io.murmur.quorum.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.quorum.paxos.GroupLock;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What a key held when a backup was made in the middle of a change of several keys. */
final class SavedValueTest {

    private static final NodeId COORDINATOR = new NodeId(1, 7);
    private static final Key KEY = Key.of("default", "{a}1");
    private static final Key OTHER = Key.of("default", "{a}2");
    private static final Key DECISIONS = GroupDecision.key("default", KEY.slot(), COORDINATOR);

    private static Cell.Live cell(long timestamp, byte... value) {
        return new Cell.Live(new Version(timestamp, COORDINATOR), Cell.NEVER, value);
    }

    private static Cell.Live taken(long group, Cell.@Nullable Live former) {
        return cell(group, new GroupLock(new Version(group, COORDINATOR), former).value());
    }

    private static Cell.@Nullable Live saved(Cell cell, long group, Map<Key, Cell.@Nullable Live> decided)
            throws IOException {
        Cell decision = cell(group + 1, new GroupDecision(new Version(group, COORDINATOR), decided).value());
        return SavedValue.of(KEY, cell, key -> key.equals(DECISIONS) ? decision : null);
    }

    @Test
    void aChangeThatWasDecidedHasTakenEffect() throws Exception {
        Map<Key, Cell.@Nullable Live> next = new HashMap<>();
        next.put(KEY, cell(5, (byte) 2));
        next.put(OTHER, null);
        assertThat(saved(taken(5, cell(1, (byte) 1)), 5, next)).isEqualTo(cell(5, (byte) 2));
    }

    @Test
    void aChangeThatWasNotDecidedOrGivenUpHasNone() throws Exception {
        Cell.Live former = cell(1, (byte) 1);
        assertThat(saved(taken(5, former), 5, Map.of())).isEqualTo(former);
        assertThat(saved(taken(5, former), 3, Map.of(KEY, cell(3, (byte) 9)))).isEqualTo(former);
        assertThat(SavedValue.of(KEY, taken(5, null), key -> null)).isNull();
    }

    @Test
    void whatIsNoClientsIsNothing() throws Exception {
        assertThat(SavedValue.of(KEY, cell(1, (byte) 1), key -> null)).isEqualTo(cell(1, (byte) 1));
        assertThat(SavedValue.of(KEY, new Cell.Tombstone(new Version(1, COORDINATOR)), key -> null))
                .isNull();
        Cell.Live decision = cell(1, new GroupDecision(new Version(1, COORDINATOR), Map.of()).value());
        assertThat(SavedValue.of(DECISIONS, decision, key -> null)).isNull();
    }
}
