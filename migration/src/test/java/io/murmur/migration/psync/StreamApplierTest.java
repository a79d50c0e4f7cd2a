package io.murmur.migration.psync;

import static io.murmur.migration.redis.ScriptedRedis.DISCONNECT;
import static io.murmur.migration.redis.ScriptedRedis.NIL;
import static io.murmur.migration.redis.ScriptedRedis.OK;
import static io.murmur.migration.redis.ScriptedRedis.array;
import static io.murmur.migration.redis.ScriptedRedis.bulk;
import static io.murmur.migration.redis.ScriptedRedis.words;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.migration.redis.ScriptedRedis;
import io.murmur.model.Slots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Applies a scripted replication stream to a scripted node, whose transactions fail in chosen ways. */
class StreamApplierTest {
    private static final KeyFilter FILTER = new KeyFilter(List.of("skipped".getBytes(UTF_8)), Set.of());
    private static final String SET_CHECKPOINT = "SET murmur:migration ";

    @AutoClose
    private final ScriptedRedis master = new ScriptedRedis();

    @AutoClose
    private final RedisSource source = new RedisSource(master.address(), RedisLogin.NONE);

    @AutoClose
    private final ScriptedRedis node = new ScriptedRedis();

    @AutoClose
    private final TargetSession session;

    @AutoClose
    private final SyncState state;

    private final ShardStream stream;
    private final StreamApplier applier;
    private final List<String> queued = new CopyOnWriteArrayList<>();
    private final List<String> applied = new CopyOnWriteArrayList<>();
    private volatile String checkpoint;

    StreamApplierTest(@TempDir Path folder) throws IOException {
        master.on("PSYNC", "+FULLRESYNC history 0\r\n$0\r\n");
        state = SyncState.create(source, folder, FILTER);
        stream = state.streams().getFirst();
        checkpoint = state.id();
        scriptNode();
        MurmurClient unusedClient = Reflection.newProxy(MurmurClient.class, (proxy, method, arguments) -> {
            throw new UnsupportedOperationException();
        });
        session =
                new TargetSession(new MurmurTarget(unusedClient, "default", List.of(node.address()), RedisLogin.NONE));
        applier = new StreamApplier(state, session, FILTER, new Redis7Listener());
        Await.until("the snapshot arrives", stream::hasStarted);
        assertThat(applier.recover()).isTrue();
    }

    /** The key {@code rejected} aborts a transaction, and the key {@code failing} causes an error within it. */
    private void scriptNode() {
        node.on("", command -> {
            queued.add(command);
            return command.endsWith("rejected") ? "-ERR too large\r\n" : OK;
        });
        node.on("MULTI", command -> {
            queued.clear();
            return OK;
        });
        node.on("EXEC", command -> commit());
        node.on("GET", command -> bulk(checkpoint));
        node.on("TIME", words("1000 0"));
        node.on("COMMAND", array(describe("incr", 1, 1), describe("mset", -1, 2), describe("xclaim", 1, 1)));
    }

    private static String describe(String name, int lastKey, int step) {
        return array(
                bulk(name),
                NIL,
                array(),
                ":1\r\n",
                ":" + lastKey + "\r\n",
                ":" + step + "\r\n",
                NIL,
                NIL,
                NIL,
                array());
    }

    private String commit() {
        if (queued.contains("INCR rejected")) {
            return "-EXECABORT discarded\r\n";
        }
        checkpoint = queued.getFirst().substring(SET_CHECKPOINT.length());
        applied.addAll(queued.subList(1, queued.size()));
        return array(queued.stream()
                .map(command -> command.endsWith("failing") ? "-WRONGTYPE\r\n" : OK)
                .toArray(String[]::new));
    }

    /** Appends commands to the log, and applies all of it. */
    private void apply(String... commands) throws IOException, InterruptedException {
        StreamLog log = Objects.requireNonNull(stream.receiver().log());
        log.append(UTF_8.encode(words(commands)));
        applier.advance(stream, "history", log.end());
    }

    private List<String> staleKeys() {
        return state.staleKeys().next(10).stream()
                .map(key -> key.database() + ":" + new String(key.name(), UTF_8))
                .toList();
    }

    private void loseReply() {
        node.on("EXEC", command -> {
            commit();
            return DISCONNECT;
        });
        assertThatThrownBy(() -> apply("INCR a")).isExactlyInstanceOf(IOException.class);
        scriptNode();
    }

    @Test
    void doesNotRepeatABatchWhoseReplyWasLost() throws Exception {
        loseReply();
        assertThat(applier.recover()).isTrue();
        apply("INCR b");
        assertThat(applied).containsExactly("INCR a", "INCR b");
    }

    @ParameterizedTest
    @ValueSource(strings = {DISCONNECT, "-TRYAGAIN no quorum\r\n", "*-1\r\n"})
    void repeatsABatchThatDidNotCommit(String reply) throws Exception {
        node.on("EXEC", reply);
        assertThatThrownBy(() -> apply("INCR a")).isExactlyInstanceOf(IOException.class);
        scriptNode();

        assertThat(applier.recover()).isTrue();
        apply("INCR b");
        assertThat(applied).containsExactly("INCR a", "INCR b");
        assertThat(staleKeys()).isEmpty();
    }

    @Test
    void needsAFullCopyIfTheCheckpointIsBeyondTheLogOrGone() throws IOException {
        loseReply();
        checkpoint = state.id() + " " + stream.id() + "=1000";
        assertThat(applier.recover()).isFalse();
        node.on("GET", NIL);
        assertThat(applier.recover()).isFalse();
    }

    @Test
    void stopsIfAnotherMigrationWritesTheCheckpoint() {
        checkpoint = "other";
        assertThatThrownBy(() -> apply("INCR a")).hasMessageContaining("the checkpoint has changed");
        assertThatThrownBy(applier::recover)
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining("another migration");
        assertThat(applied).isEmpty();
    }

    @Test
    void copiesOnlyTheKeysOfCommandsThatFail() throws Exception {
        apply("INCR a", "SELECT 2", "INCR rejected", "INCR failing", "INCR b");
        assertThat(applied).containsExactly("INCR a", "SELECT 2", "INCR failing", "INCR b");
        assertThat(staleKeys()).containsExactly("2:rejected", "2:failing");
    }

    @Test
    void splitsABatchThatIsTooLargeButNeverATransaction() throws Exception {
        node.on("EXEC", command -> queued.size() > 2 ? "-ERR too large\r\n" : commit());
        apply("INCR a", "MULTI", "INCR b", "INCR c", "EXEC", "INCR d");
        assertThat(applied).containsExactly("INCR a", "INCR d");
        assertThat(staleKeys()).containsExactly("0:b", "0:c");
    }

    @Test
    void copiesTheKeysOfATransactionThatKeepsTimingOut() throws Exception {
        node.on("EXEC", command -> queued.contains("INCR a") ? "-TIMEOUT\r\n" : commit());
        for (String command : List.of("INCR a", "PING", "PING")) {
            assertThatThrownBy(() -> apply(command)).hasMessageContaining("TIMEOUT");
            assertThat(applier.recover()).isTrue();
        }
        apply("INCR b");
        assertThat(applied).containsExactly("INCR b");
        assertThat(staleKeys()).containsExactly("0:a");
    }

    @Test
    void copiesKeysThatShareACommandWithASkippedKey() throws Exception {
        apply(
                "INCR skipped",
                "JSON.SET skipped",
                "MSET a 1 skipped 2",
                "COPY skipped b DB 4",
                "MSETEX 2 skipped 1 c 2");
        assertThat(applied).isEmpty();
        assertThat(staleKeys()).containsExactly("0:a", "4:b", "0:c");
    }

    @Test
    void ignoresTheSlotsOfOtherStreams() throws Exception {
        stream.slots().clear(Slots.of("a".getBytes(UTF_8)));
        apply("INCR a", "INCR b");
        assertThat(applied).containsExactly("INCR b");
    }

    @Test
    void appliesACommandWithoutKeysInOrder() throws Exception {
        apply("INCR a", "FLUSHDB", "INCR b");
        assertThat(applied).containsExactly("INCR a", "flushdb", "INCR b");
    }

    @Test
    void resetsTheCountOfReadEntriesThatRedis7DoesNotSend() throws Exception {
        apply("XCLAIM s g c 0 1-1 LASTID 1-1");
        assertThat(applied).hasSize(2).endsWith("XGROUP SETID s g 1-1 ENTRIESREAD -1");
    }

    @ParameterizedTest
    @CsvSource({"JSON.SET a, does not support the command JSON.SET", "MOVE a 16, --skip-database 16", "INCR a, NOPERM"})
    void stopsAtACommandThatCanNeverBeApplied(String command, String message) {
        node.on("INCR", "-NOPERM\r\n");
        node.on("EXEC", "-EXECABORT discarded\r\n");
        assertThatThrownBy(() -> apply(command))
                .isInstanceOf(MigrationException.class)
                .hasMessageContaining(message);
        assertThat(stream.position().offset()).isZero();
    }

    @Test
    void rejectsTheOffsetOfAReplicaOrOfAnotherHistory() {
        assertThatThrownBy(() -> applier.advance(stream, "role:slave".getBytes(UTF_8)))
                .hasMessageContaining("no longer a master");
        assertThatThrownBy(() -> applier.advance(stream, "other", 0)).hasMessageContaining("new master");
    }

    private final class Redis7Listener implements StreamApplier.Listener {
        @Override
        public void changed(List<DatabaseKey> keys) {}

        @Override
        public boolean sendsEntriesRead(ShardStream from) {
            return false;
        }

        @Override
        public void applyKeyless(ShardStream from, SourceCommand command) {
            applied.add(command.name());
        }
    }
}
