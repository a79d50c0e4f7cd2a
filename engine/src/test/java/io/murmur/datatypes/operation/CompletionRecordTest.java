package io.murmur.datatypes.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.page.TransactionRun;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.CommitId;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.MemoryQuota;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the limits of completion records. */
class CompletionRecordTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final NodeId NODE = new NodeId(1, 1);
    private static final Ring RING =
            RingPlanner.first(1, 1, List.of(new Member(NODE, "node", "host", 7000, "east", "zone", 1)));
    private static final UUID SESSION = new UUID(0, 0);
    private static final Result COMMITTED = new ClientReply.Committed(List.of());

    private final Map<Key, Cell.Live> cells = new HashMap<>();
    private Consistency level = Consistency.SERIAL;
    private String region = "east";

    @Test
    void sessionsShareAFixedNumberOfRecords() {
        for (int session = 0; session < 1_000; session++) {
            assertThat(attempt(new UUID(0, session), 1, NOW)).isNull();
        }

        assertThat(cells).hasSize(CompletionRecord.RECORDS_PER_PARTITION);
        assertThat(attempt(SESSION, 1, NOW)).isEqualTo(COMMITTED);
    }

    @Test
    void fullRecordReportsAnUnknownOutcomeForItsOldestCommit() {
        for (int session = 0; session <= Completions.MAX_ENTRIES; session++) {
            assertThat(attempt(new UUID(session, 0), 1, NOW + session)).isNull();
        }

        assertUnknown(attempt(SESSION, 1, NOW));
        assertThat(attempt(new UUID(1, 0), 1, NOW + 1)).isEqualTo(COMMITTED);
    }

    @Test
    void removedCommitDoesNotRunAgainAlthoughClocksWentBack() {
        attempt(SESSION, 1, NOW);
        attempt(SESSION, 2, NOW - 100);
        for (int session = 1; session <= Completions.MAX_ENTRIES; session++) {
            attempt(new UUID(session, 0), 1, NOW + 1);
        }

        assertUnknown(attempt(SESSION, 1, NOW));
    }

    @Test
    void slowCommitRunsWhileItsRecordHasRoom() {
        attempt(new UUID(1, 0), 1, NOW + 1);
        attempt(new UUID(2, 0), 1, NOW + 600_000);

        assertThat(attempt(SESSION, 1, NOW)).isNull();
    }

    @Test
    void regionsDoNotOverwriteEachOthersRecords() {
        level = Consistency.LOCAL_SERIAL;
        attempt(SESSION, 1, NOW);
        region = "west";
        attempt(new UUID(1, 0), 1, NOW);

        assertThat(cells).hasSize(2);
    }

    private static void assertUnknown(@Nullable Result result) {
        assertThat(result)
                .isInstanceOfSatisfying(
                        ClientReply.Failed.class,
                        it -> assertThat(it.failure().effect()).isEqualTo(Failure.Effect.UNKNOWN));
    }

    /** Commits at the start time and returns null, or returns the result that prevents this. */
    private @Nullable Result attempt(UUID session, long sequence, long startMillis) {
        ClientRequest.Step step =
                new ClientRequest.Step(new ClientRequest.Get(0, 0, 0, Key.of("cache", "key"), null), null);
        IdempotencyKey origin = new IdempotencyKey(new Version(0, NODE).later(startMillis), 0, false, 1);
        ClientRequest.Commit commit = new ClientRequest.Commit(
                0, 0, 0, List.of(step), level, new CommitId(session, sequence), origin, ClientRequest.Commit.NO_LOCKS);
        CompletionRecord record = CompletionRecord.of(commit, RING, region, Duration.ZERO);
        TransactionRun run = new TransactionRun(
                key -> Cell.valueOrTombstone(cells.get(key), startMillis),
                key -> true,
                startMillis,
                false,
                MemoryQuota.unlimited().newAccount());
        Result earlier = record.earlierResult(run);
        if (earlier == null) {
            record.storeCommit(run);
            run.writtenKeys().forEach(key -> cells.put(key, (Cell.Live) run.get(key)));
        }
        return earlier;
    }
}
