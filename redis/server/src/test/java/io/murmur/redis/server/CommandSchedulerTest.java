package io.murmur.redis.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.Failure;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.connection.TransactionCommands;
import io.murmur.redis.command.data.CommandLine;
import io.murmur.redis.command.data.DataCommands;
import io.murmur.redis.keyspace.CallKeyspace;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.InMemoryKeyspace;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.script.LocalScriptCommands;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.StubCommands;
import io.murmur.spi.timing.RequestTimes;
import io.murmur.spi.timing.WaitCause;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs real commands through a connection, on a keyspace whose operations the test completes explicitly. */
class CommandSchedulerTest {

    private static final String INCR_UNDECLARED = "eval \"return redis.call('incr', 'n')\" 0";
    private static final String INCR_DECLARED = "eval \"return redis.call('incr', KEYS[1])\" 1 ";

    private record Operation(String name, CommandCall call, Runnable commit) {}

    private final InMemoryKeyspace stored = new InMemoryKeyspace();
    private final Deque<Operation> inFlight = new ArrayDeque<>();
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Keyspace keyspace = new CallKeyspace(
            Reflection.newProxy(Keyspace.class, (proxy, method, arguments) -> hold(method, arguments)), databases());
    private final Commands commands = commands();
    private final Statistics statistics = new Statistics(commands, new SlowLog(Duration.ofDays(1)));
    private final StubHost host = new StubHost(keyspace);
    private final RespServer server = new RespServer(
            host,
            commands,
            statistics,
            null,
            () -> 10,
            new ByteBudget(1 << 20, () -> false),
            new ClientBuffers(20 << 20, System::nanoTime, line -> {}),
            new ProcessPauseDetector(Duration.ofDays(1), System.nanoTime(), (client, since) -> false));
    private final RespConnection connection = server.connection(
            channel, ServerMode.STANDALONE, channel.eventLoop().ticker()::nanoTime);

    private static Databases databases() {
        return new Databases(Caches.of(Map.of("default", CacheSettings.named("default"))), name -> {
            throw new AssertionError("there is only one database");
        });
    }

    private Commands commands() {
        CommandHandlers handlers = new CommandHandlers();
        handlers.addAll(
                List.of(new TransactionCommands(keyspace, Duration.ofMinutes(30)), LocalScriptCommands.of(keyspace)));
        handlers.addAll(DataCommands.of(
                keyspace,
                databases(),
                1 << 20,
                new KeyWaiters(() -> 0, (watched, action) -> {}),
                key -> -1,
                new Random(1)));
        return new Commands(Stream.concat(handlers.commands().stream(), stubCommands().stream())
                .toList());
    }

    private List<Command> stubCommands() {
        Command.Handler writeAndFail = call -> keyspace.put(call, call.request().argument(1), new byte[1], 0, () -> {
            throw new CommandException("ERR after a write");
        });
        Command.Handler slow = call -> {
            channel.advanceTimeBy(1, TimeUnit.SECONDS);
            call.reply(Reply.OK);
        };
        return List.of(
                CommandTable.get("ping").withHandler(call -> call.reply(Reply.OK)),
                StubCommands.of("slow 2 1 w write", slow),
                StubCommands.of(
                        "halfway 2 1 w write",
                        call -> keyspace.runAtomically(call, call.request().arguments(1), writeAndFail)));
    }

    private @Nullable Object hold(Method method, Object @Nullable [] arguments) {
        if (arguments == null || method.getReturnType() != void.class) {
            return invoke(method, arguments);
        }
        inFlight.add(new Operation(method.getName(), (CommandCall) arguments[0], () -> invoke(method, arguments)));
        return null;
    }

    private @Nullable Object invoke(Method method, Object @Nullable [] arguments) {
        try {
            return method.invoke(stored, arguments);
        } catch (InvocationTargetException e) {
            throw (RuntimeException) Objects.requireNonNull(e.getCause());
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }

    @BeforeEach
    void connect() {
        channel.freezeTime();
        channel.pipeline().addLast(connection).fireChannelActive();
        // Small replies raise the limit on the commands in flight.
        send(times(100, "ping"));
        replies();
    }

    private static String[] times(int count, String line) {
        return Collections.nCopies(count, line).toArray(new String[0]);
    }

    private static String numbers(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(n -> ":" + n + "|").collect(Collectors.joining());
    }

    private void send(String... lines) {
        channel.writeInbound(Unpooled.copiedBuffer(String.join("\n", lines) + "\n", ISO_8859_1));
        channel.runPendingTasks();
    }

    private List<String> inFlight() {
        return inFlight.stream().map(Operation::name).toList();
    }

    private void finish(Operation operation, Consumer<Operation> action) {
        inFlight.remove(operation);
        operation.call().runStep(() -> action.accept(operation));
        channel.runPendingTasks();
    }

    private void commit(Operation operation) {
        finish(operation, each -> each.commit().run());
    }

    private void failFirst(Failure failure) {
        finish(inFlight.getFirst(), each -> each.call().reply(ClusterErrors.reply(failure, false)));
    }

    /** Completes operations until none is left, and returns their names. */
    private List<String> commitAll() {
        List<String> names = new ArrayList<>();
        while (!inFlight.isEmpty()) {
            names.add(inFlight.getFirst().name());
            commit(inFlight.getFirst());
        }
        return names;
    }

    /** Returns the output since the previous call, with each CRLF replaced by {@code |}. */
    private String replies() {
        StringBuilder all = new StringBuilder();
        for (ByteBuf buffer = channel.readOutbound(); buffer != null; buffer = channel.readOutbound()) {
            all.append(buffer.toString(ISO_8859_1));
            buffer.release();
        }
        return all.toString().replace("\r\n", "|");
    }

    private String run(String... lines) {
        send(lines);
        commitAll();
        return replies();
    }

    private ClientSession session() {
        return connection.session();
    }

    @Test
    void eachCommandOfSlowBatchIsLoggedWithTheSharedWaits() {
        SlowLog log = statistics.observer().slowLog();
        log.thresholdMicros(50_000);
        send(times(3, "incr a"));

        long startNanos = channel.eventLoop().ticker().nanoTime();
        channel.advanceTimeBy(80, TimeUnit.MILLISECONDS);
        inFlight.getFirst().call().waits().addWait(WaitCause.CONFLICT, startNanos, startNanos + 60_000_000);

        assertThat(commitAll()).containsExactly("transact");
        assertThat(log.latest(10))
                .extracting(SlowLog.Entry::times)
                .hasSize(3)
                .containsOnly(new RequestTimes(80_000_000, 0, 60_000_000, 0, 0, null));
    }

    @Test
    void writesOfOneKeyShareACommitAndKeepTheirRepliesAndStatistics() {
        send(times(100, "incr a"));
        assertThat(replies()).isEmpty();

        assertThat(commitAll()).containsExactly("transact");
        assertThat(replies()).isEqualTo(numbers(1, 100));
        assertThat(Objects.requireNonNull(statistics.commands().get("incr")).calls())
                .isEqualTo(100);
    }

    @Test
    void singleCommandStartsImmediately() {
        channel.pipeline().fireChannelRead(Unpooled.copiedBuffer("incr a\n", ISO_8859_1));

        assertThat(inFlight()).containsExactly("update");
    }

    /** Otherwise a later read on another connection could overtake it. */
    @Test
    void batchStartsAsSoonAsTheSocketHasBeenRead() {
        channel.pipeline().fireChannelRead(Unpooled.copiedBuffer("incr a\nincr a\n", ISO_8859_1));
        channel.pipeline().fireChannelReadComplete();

        assertThat(inFlight()).containsExactly("transact");
    }

    @Test
    void longPipelineTakesSeveralCommits() {
        send(times(2 * CommandBatch.MAX_COMMANDS + 2, "rpush a x"));

        assertThat(commitAll()).containsExactly("transact", "transact", "transact");
        assertThat(replies()).isEqualTo(numbers(1, 2 * CommandBatch.MAX_COMMANDS + 2));
    }

    @Test
    void slowBatchCommitsInParts() {
        send("incr a", "slow a", "incr a", "incr a");

        commit(inFlight.getFirst());
        assertThat(replies()).isEqualTo(":1|+OK|");
        assertThat(commitAll()).containsExactly("transact");
        assertThat(replies()).isEqualTo(":2|:3|");
    }

    @Test
    void commandsThatArriveDuringACommitFormTheNextBatch() {
        send("incr a");
        send("incr a");
        send("get a");
        send("incr a");
        assertThat(inFlight()).containsExactly("update");

        assertThat(commitAll()).containsExactly("update", "transact");
        assertThat(replies()).isEqualTo(":1|:2|$1|2|:3|");
    }

    @Test
    void keyIsNotIdleAfterAnUncommittedWrite() {
        assertThat(run("incr a", "object idletime a")).isEqualTo(":1|:0|");
    }

    @Test
    void readAfterABatchWaitsForIt() {
        send("incr a", "get a");
        send("get a");

        assertThat(inFlight()).containsExactly("transact");
        assertThat(commitAll()).containsExactly("transact", "get");
        assertThat(replies()).isEqualTo(":1|$1|1|$1|1|");
    }

    @Test
    void batchWaitsForAnEarlierWriteOfItsOtherKey() {
        send("incr b");
        send("incr a", "incr a", "del a b");
        assertThat(inFlight()).containsExactly("update");

        assertThat(commitAll()).containsExactly("update", "transact");
        assertThat(replies()).isEqualTo(":1|:1|:2|:2|");
    }

    @Test
    void differentSlotsCommitConcurrentlyInSlotOrder() {
        session().setOrder(CommandOrder.SLOT);
        send("incr a", "incrby b 10", "incr a", "incrby b 10", "incr c", "get d");
        assertThat(inFlight()).containsExactly("get", "transact", "transact", "update");

        List.copyOf(inFlight).reversed().forEach(this::commit);
        assertThat(replies()).isEqualTo(":1|:10|:2|:20|:1|$-1|");
    }

    @ParameterizedTest
    @ValueSource(strings = {"exists a b", "del a b"})
    void commandOnTheKeysOfTwoBatchesWaitsForBoth(String command) {
        session().setOrder(CommandOrder.SLOT);
        send("incr a", "incr b", command);
        assertThat(inFlight()).containsExactly("update", "update");

        commit(inFlight.getFirst());
        assertThat(inFlight()).containsExactly("update");
        commitAll();
        assertThat(replies()).isEqualTo(":1|:1|:2|");
    }

    @Test
    void failingCommandsGetTheirOwnErrorsWithinTheCommit() {
        send("incr a", "lpush a x", "incrby a x", "incr", "incr a");

        assertThat(commitAll()).containsExactly("transact");
        assertThat(replies()).matches(":1\\|-WRONGTYPE[^|]*\\|-ERR value is not[^|]*\\|-ERR wrong number[^|]*\\|:2\\|");
    }

    @Test
    void commandThatFailsAfterAWriteHasNoEffect() {
        assertThat(run("incr a", "halfway a", "incr a")).isEqualTo(":1|-ERR after a write|:2|");
    }

    @Test
    void rejectedCommitFailsOnlyTheResponsibleCommand() {
        send("incr a", "incr a", "incr a");
        failFirst(new Failure.CacheFull("default"));
        assertThat(replies()).isEmpty();

        commit(inFlight.getFirst());
        failFirst(new Failure.CacheFull("default"));
        assertThat(commitAll()).containsExactly("update");
        assertThat(replies()).matches(":1\\|-OOM[^|]*\\|:2\\|");
    }

    @Test
    void unknownOutcomeIsReportedForEachCommandAndNeverRetried() {
        send("incr a", "incr a");
        failFirst(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN));

        assertThat(inFlight()).isEmpty();
        assertThat(replies()).matches("(-TIMEOUT[^|]*the outcome is unknown\\|){2}");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void repeatsFailedBatchAfterHalfCloseOnlyIfTheClientCannotHaveGivenUp(int seconds) {
        send("incr a", "incr a");
        channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        channel.advanceTimeBy(5, TimeUnit.SECONDS);

        failFirst(Failure.Timeout.notStarted(2));

        assertThat(commitAll()).hasSize(seconds == 1 ? 2 : 0);
        assertThat(replies()).startsWith(seconds == 1 ? numbers(1, 2) : "-TIMEOUT");
    }

    /** A network partition can hide that the client has disconnected, once it has waited long enough to give up. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void repeatsFailedBatchAfterNetworkPartitionOnlyIfTheClientCannotHaveGivenUp(int seconds) {
        send("incr a", "incr a");
        isolateAfter(seconds);

        failFirst(Failure.Timeout.notStarted(2));

        assertThat(commitAll()).hasSize(seconds == 1 ? 2 : 0);
        assertThat(replies()).startsWith(seconds == 1 ? numbers(1, 2) : "-TIMEOUT");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void dropsCommandsThatHaveWaitedThroughANetworkPartition(int seconds) {
        send("incr a", "ping", "incr a");
        isolateAfter(seconds);

        assertThat(commitAll()).hasSize(seconds == 1 ? 2 : 1);
        assertThat(replies()).contains(seconds == 1 ? ":2|" : "-TIMEOUT the node was cut off");
        assertThat(channel.isOpen()).isEqualTo(seconds == 1);
    }

    @Test
    void countsTheWholeTimeThatAPipelineHasWaited() {
        send("incr a", "ping", "incr a", "ping", "incr a");
        channel.freezeTime();
        channel.advanceTimeBy(1, TimeUnit.SECONDS);
        inFlight.remove().commit().run();
        channel.runPendingTasks();
        isolateAfter(1);

        assertThat(commitAll()).hasSize(1);
        assertThat(replies()).contains(":2|", "-TIMEOUT the node was cut off");
    }

    private void isolateAfter(int seconds) {
        channel.freezeTime();
        channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
        host.recordIsolation(channel.eventLoop().ticker().nanoTime());
        channel.advanceTimeBy(1, TimeUnit.SECONDS);
    }

    @Test
    void completesItsBatchesBeforeAGracefulClose() {
        send("incr a", "incr a");
        send("incr a", "incr a");
        connection.closeGracefully();

        commitAll();
        assertThat(replies()).isEqualTo(numbers(1, 4));
        assertThat(channel.isOpen()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void shutdownCompletesOpenTransactionButStartsNoOther(int sentBefore) {
        List<String> lines = List.of("watch a", "multi", "incr a", "incr a", "exec", "multi", "incr a");
        send(String.join("\n", lines.subList(0, sentBefore)));
        connection.closeBetweenTransactions();
        commitAll();
        assertThat(channel.config().isAutoRead()).isTrue();

        send(String.join("\n", lines.subList(sentBefore, lines.size())));
        commitAll();
        assertThat(replies()).endsWith(numbers(1, 2));
        assertThat(channel.isOpen()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"one", "two", "all"})
    void plainCommandsKeepALevelThatIsNoMajority(String level) {
        session().setDefaultLevels(new Levels(null, Consistency.parse(level), null));
        send(times(20, "set a 1"));
        assertThat(commitAll()).hasSize(20).containsOnly("put");

        send("incr a", "incr a", "set a 1", "incr a", "get a");
        assertThat(commitAll()).containsExactly("transact", "put", "transact");
    }

    @ParameterizedTest
    @ValueSource(strings = {"get a", "get b", "mget b c", "set b 1", "incr b\nincr b", "watch b"})
    void watchCompletesBeforeLaterCommandsStart(String later) {
        for (String watch : List.of("watch a", "watch c a d")) {
            send(watch, later);
            assertThat(inFlight()).containsExactly("updateEach");
            assertThat(commitAll()).hasSize(2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"get a", "get b", "set b 1", "incr b\nincr b", "watch b"})
    void watchStartsAfterEarlierCommands(String earlier) {
        send(earlier, "watch a");

        assertThat(inFlight()).hasSize(1);
        assertThat(commitAll()).hasSize(2).endsWith("updateEach");
    }

    @ParameterizedTest
    @ValueSource(strings = {"unwatch", "multi\ndiscard", "multi\nexec"})
    void pipelinedCommandEndsOnlyEarlierWatches(String end) {
        run("watch a", end, "watch b");

        assertThat(run("incr a", "multi", "ping", "exec")).endsWith("*1|+OK|");
        run("watch a", end, "watch b");
        assertThat(run("incr b", "multi", "ping", "exec")).endsWith("*-1|");
    }

    @Test
    void queuedCommandsAndWatchAreNotBatched() {
        assertThat(run("incr a", "watch a", "multi", "incr a", "incr a", "exec", "incr a"))
                .isEqualTo(":1|+OK|+OK|+QUEUED|+QUEUED|*2|:2|:3|:4|");
    }

    @Test
    void scriptsShareACommitAndExcludeAllSlots() {
        session().setOrder(CommandOrder.SLOT);
        run(INCR_UNDECLARED, INCR_DECLARED + "a");

        send(INCR_UNDECLARED, INCR_DECLARED + "a", INCR_UNDECLARED, "get n");
        assertThat(inFlight()).containsExactly("transact");
        assertThat(commitAll()).containsExactly("transact", "get");
        assertThat(replies()).isEqualTo(":2|:2|:3|$1|3|");
    }

    @Test
    void failedScriptKeepsItsEarlierWritesAsItDoesAlone() {
        String script = "eval \"redis.call('incr', 'n') return redis.call('lpush', 'n', 'x')\" 0";
        assertThat(run(script)).startsWith("-WRONGTYPE");

        send(script, script);
        assertThat(commitAll()).containsExactly("transact");
        assertThat(replies()).matches("(-WRONGTYPE[^|]*\\|){2}");
        assertThat(run("get n")).isEqualTo("$1|3|");
    }

    // ---- full order

    @ParameterizedTest
    @CsvSource({
        "set a 1;get b, put;get",
        "set a 1 nx;get b, update;get",
        "set a 1;set b 1;set c 1, put;put;put",
        "set a 1;set b 1;set c 1;set d 1, transact",
        "get a;set b 1;get c;set d 1, transact",
        "set a 1;set a 2, transact"
    })
    void hasOneOperationInFlight(String pipeline, String operations) {
        send(pipeline.split(";"));
        for (String operation : operations.split(";", -1)) {
            assertThat(inFlight()).containsExactly(operation);
            commit(inFlight.getFirst());
        }
        assertThat(inFlight()).isEmpty();
    }

    @Test
    void readsThatGetNoSnapshotUseATransactionOrRunOneByOne() {
        send("get a", "get b");
        assertThat(commitAll()).containsExactly("readSnapshot", "get", "get");
        send("get a", "get b", "get c", "get d");
        assertThat(commitAll()).containsExactly("readSnapshot", "transact");
    }

    @Test
    void largeReadLeavesTheTransaction() {
        run("setrange big 100000 x");
        send("incr a", "incr b", "incr c", "get big", "incr d");
        assertThat(commitAll()).containsExactly("transact", "get", "read", "update");
    }

    @ParameterizedTest
    @ValueSource(strings = {"del", "unlink"})
    void regionalDeleteSharesNoTransaction(String name) {
        ResolvedCommand delete = new ResolvedCommand(
                CommandTable.get(name),
                CommandRequest.of(name, "a"),
                new Levels(null, null, Consistency.LOCAL_SERIAL),
                session().cache());
        assertThat(CommandBatch.suitsTransaction(delete, true)).isTrue();
        assertThat(CommandBatch.suitsTransaction(delete, false)).isFalse();
    }

    // ---- failed writes

    @Test
    void writesAfterAFailedWriteFailUntilTheClientCouldSeeTheError() {
        send("set a 1", "set b 1", "get c", "multi", "incr d", "exec", "ping", "incr e");
        failFirst(new Failure.Unavailable(1, 2));
        assertThat(commitAll()).containsExactly("get");
        assertThat(codes()).isEqualTo("-CLUSTERDOWN -CLUSTERDOWN $-1 +OK -CLUSTERDOWN -EXECABORT +OK -CLUSTERDOWN");
        assertThat(run("incr e")).isEqualTo(":1|");
    }

    @Test
    void nothingOvertakesAWriteWithAnUnknownOutcome() {
        send("set a 1", "get b", "set c 1");
        failFirst(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN));
        assertThat(inFlight()).isEmpty();
        assertThat(replies()).matches("[^|]*the outcome is unknown\\|([^|]*had no effect\\|){2}");
    }

    @Test
    void failedWriteAffectsOnlyItsSlotInSlotOrder() {
        session().setOrder(CommandOrder.SLOT);
        send("set {a}1 1", "set {a}2 1", "ping", "set b 1", "set {a}3 1");
        failFirst(new Failure.Unavailable(1, 2));
        commitAll();
        assertThat(codes()).isEqualTo("-CLUSTERDOWN -CLUSTERDOWN +OK +OK -CLUSTERDOWN");
    }

    @Test
    void rejectedWriteOfSeveralSlotsStopsTheirLaterWrites() {
        session().setOrder(CommandOrder.SLOT);
        send("set a 1", "mset a 2 b 2", "set b 3");
        failFirst(new Failure.Unavailable(1, 2));
        assertThat(codes()).isEqualTo("-CLUSTERDOWN -CLUSTERDOWN -CLUSTERDOWN");
    }

    @Test
    void readOfSeveralSlotsDoesNotOvertakeAnUnknownOutcomeInAnyOfThem() {
        session().setOrder(CommandOrder.SLOT);
        send("set a 1", "set b 1", "mget a b");
        failFirst(new Failure.Unavailable(1, 2));
        failFirst(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN));
        assertThat(codes()).isEqualTo("-CLUSTERDOWN -TIMEOUT -TIMEOUT");
    }

    @Test
    void writeFailsAfterTheLateExecOfARejectedTransaction() {
        send("set a 1", "multi", "incr b");
        failFirst(new Failure.Unavailable(1, 2));
        send("exec", "incr c");
        assertThat(codes()).isEqualTo("-CLUSTERDOWN +OK -CLUSTERDOWN -EXECABORT -CLUSTERDOWN");
        assertThat(run("incr c")).isEqualTo(":1|");
    }

    @Test
    void closesIfThePipelineOfAFailedWriteIsStillArriving() {
        send("set a 1", "*3\r");
        failFirst(new Failure.Unavailable(1, 2));
        assertThat(replies()).endsWith("this and all later commands were not run|");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void errorOfAScriptDoesNotFailLaterWrites() {
        assertThat(run("eval \"return redis.error_reply('TRYAGAIN locked')\" 0", "incr a"))
                .endsWith("|:1|");
    }

    @Test
    void failedWatchFailsTheWritesAfterItsBlock() {
        send("watch a", "multi", "incr a", "exec", "incr b");
        failFirst(new Failure.Unavailable(1, 2));
        assertThat(codes()).isEqualTo("-CLUSTERDOWN +OK -CLUSTERDOWN -EXECABORT -CLUSTERDOWN");
    }

    private String codes() {
        return replies().replaceAll("( [^|]*)?\\|", " ").strip();
    }

    // ---- closed sockets

    /** Closes the socket. Unlike {@link EmbeddedChannel#close}, this keeps the timers of its event loop. */
    private void disconnect() {
        channel.pipeline().fireChannelInactive();
    }

    @Test
    void runsReceivedCommandsAfterTheClientHasClosed() {
        send(times(20, "multi\nincr a\nexec"));
        disconnect();
        assertThat(commitAll()).hasSize(20);
        assertThat(connection.isOpen()).isFalse();
        assertThat(server.buffers().state().usedBytes()).isZero();
    }

    @Test
    void runsAllCommandsAfterAnOrderlyCloseDespiteDelaysAndFaults() {
        send("incr a", "rpush q x", "ping", "blmove q r left left 0", "multi", "incr b", "exec");
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        disconnect();
        isolateAfter(5);
        failFirst(new Failure.Unavailable(1, 2));
        channel.advanceTimeBy(1, TimeUnit.SECONDS);
        channel.runPendingTasks();
        commitAll();

        assertThat(new CommandLine(stored).execute("MGET a b")).isEqualTo("[\"1\", \"1\"]");
        assertThat(new CommandLine(stored).execute("LLEN r")).isEqualTo("1");
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void startsNothingOnceAClosedClientMayHaveGivenUp() {
        send("incr a", "incr b", "ping", "incr c");
        disconnect();
        channel.advanceTimeBy(2, TimeUnit.SECONDS);
        channel.runPendingTasks();
        assertThat(commitAll()).hasSize(1);
    }

    @Test
    void startsNoBlockingCommandAfterTheClientHasClosed() {
        send("rpush a x", "blpop a 0", "incr b");
        disconnect();
        assertThat(commitAll()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void startsNothingAfterAKill(boolean hasClientClosed) {
        send("incr a", "incr b", "ping", "incr c");
        if (hasClientClosed) {
            channel.close();
        }
        connection.kill();
        assertThat(commitAll()).hasSize(1);
    }
}
