package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.MurmurException.Effect;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.ClientRequest.Commit;
import io.murmur.protocol.Failure;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the transactions that wait behind a leader, whose first commit has conflicted and whose second run is paused.
 */
@Timeout(60)
class SharedCommitsTest {

    private static final RequestOptions PATIENT = RequestOptions.defaults().timeout(Duration.ofMinutes(10));

    private final FakeCluster cluster = FakeCluster.of(1);
    private final FakeNode node = cluster.node(1);
    private final MurmurClient client = cluster.client();
    private final Cache<String, String> cache = FakeCluster.texts(client);
    private final CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
    private final FutureTask<String> leader;

    SharedCommitsTest() {
        cache.put("k", "");
        node.when(Commit.class, (request, peer) -> {
            // The fake node does not evaluate commits, but stores what they put.
            puts((Commit) request).forEach(put -> node.cells().compute(put.key(), (_, cell) -> withValue(cell, put)));
            peer.reply(new ClientReply.One(request.id(), 1, new ClientReply.Committed(List.of())));
        });
        conflictOnce();
        AtomicInteger runs = new AtomicInteger();
        leader = start(PATIENT, "join", tx -> {
            if (runs.incrementAndGet() > 1) {
                mayContinue.join();
            }
            return append(tx, "L");
        });
        FakeCluster.await(() -> runs.get() == 2);
    }

    private static Cell.Live withValue(Cell.@Nullable Live cell, ClientRequest.Put put) {
        return new Cell.Live(cell == null ? Version.ZERO : cell.version(), Cell.NEVER, put.value());
    }

    @AfterEach
    void close() {
        mayContinue.complete(true);
        cluster.close();
    }

    private void conflictOnce() {
        node.when(
                Commit.class,
                1,
                (request, peer) -> peer.reply(new ClientReply.One(request.id(), 1, new ClientReply.Conflict(0))));
    }

    private static Stream<ClientRequest.Put> puts(Commit commit) {
        // A commit without an id only compares.
        return commit.requests().stream()
                .filter(_ -> commit.commitId() != null)
                .filter(ClientRequest.Put.class::isInstance)
                .map(ClientRequest.Put.class::cast);
    }

    private String append(TransactionContext tx, String letter) {
        String value = tx.get(cache, "k").orElseThrow() + letter;
        tx.put(cache, "k", value);
        return value;
    }

    /** Starts a transaction, and waits until it has ended or its thread is in the named method. */
    private FutureTask<String> start(
            RequestOptions options, String method, Function<TransactionContext, String> function) {
        FutureTask<String> task = new FutureTask<>(() -> client.transactionResult(options, function));
        Thread thread = Thread.ofPlatform().daemon().start(task);
        FakeCluster.await(() -> task.isDone()
                || Stream.of(thread.getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals(method)));
        return task;
    }

    private FutureTask<String> follower(Function<TransactionContext, String> function) {
        return start(PATIENT, "awaitOrComplete", function);
    }

    private List<List<String>> committedValues() {
        return node.received(Commit.class).stream()
                .skip(1)
                .map(commit -> puts(commit)
                        .map(put -> new String(put.value().bytes(), StandardCharsets.UTF_8))
                        .toList())
                .toList();
    }

    @Test
    void followersShareCommitsInOrderAndRunOnTheirOwnThreads() throws Exception {
        ThreadLocal<Integer> runsOfThread = ThreadLocal.withInitial(() -> 0);
        Function<TransactionContext, String> function = tx -> {
            runsOfThread.set(runsOfThread.get() + 1);
            return append(tx, runsOfThread.get() > 1 ? "F" : "first run");
        };
        List<FutureTask<String>> followers =
                Stream.generate(() -> follower(function)).limit(20).toList();
        mayContinue.complete(true);

        assertThat(leader.get()).isEqualTo("L");
        List<String> values =
                Stream.iterate("L", value -> value + "F").limit(21).toList();
        assertThat(followers).map(FutureTask::get).containsExactlyElementsOf(values.subList(1, 21));
        assertThat(committedValues().stream().flatMap(List::stream)).containsExactlyElementsOf(values);
        assertThat(committedValues()).hasSizeLessThan(20);
    }

    @Test
    void firstCommitIsNotSentWhileAnotherChangesItsKey() {
        node.when(Commit.class, FakeNode.silence());
        Function<TransactionContext, String> add =
                tx -> tx.compute(cache, "other", (_, _) -> "1").orElseThrow();
        start(PATIENT, "commit", add);

        List<FutureTask<String>> others = List.of(start(PATIENT, "commit", add), follower(add), follower(add));

        FakeCluster.await(() -> committedValues().size() >= 2);
        assertThat(committedValues()).hasSize(2);
        assertThat(others).noneMatch(FutureTask::isDone);
    }

    @Test
    void allRunAgainAfterAConflict() throws Exception {
        FutureTask<String> follower = follower(tx -> append(tx, "F"));
        node.when(Commit.class, 1, (request, peer) -> {
            node.cells()
                    .replaceAll((_, cell) ->
                            new Cell.Live(cell.version(), Cell.NEVER, TypedValue.string(new byte[] {'X'})));
            peer.reply(new ClientReply.One(request.id(), 1, new ClientReply.Conflict(0)));
        });
        mayContinue.complete(true);

        assertThat(leader.get()).isEqualTo("XL");
        assertThat(follower.get()).isEqualTo("XLF");
    }

    @Test
    void writesOfAFollowerThatThrowsAreNotCommitted() throws Exception {
        FutureTask<String> failing = follower(tx -> {
            if (append(tx, "!").startsWith("L")) {
                throw new IllegalStateException("sold out");
            }
            return "";
        });
        FutureTask<String> last = follower(tx -> append(tx, "F"));
        mayContinue.complete(true);

        assertThatThrownBy(failing::get).hasRootCauseMessage("sold out");
        assertThat(last.get()).isEqualTo("LF").isEqualTo(cache.get("k").orElseThrow());
    }

    @Test
    void rejectedCommitFailsOnlyItsCause() throws Exception {
        FutureTask<String> invalid = follower(tx -> append(tx, "!"));
        node.when(Commit.class, (request, peer) -> {
            boolean isInvalid = puts((Commit) request)
                    .anyMatch(put -> new String(put.value().bytes(), StandardCharsets.UTF_8).endsWith("!"));
            ClientReply.Result result = isInvalid
                    ? new ClientReply.Failed(new Failure.BadRequest("invalid"))
                    : new ClientReply.Committed(List.of());
            peer.reply(new ClientReply.One(request.id(), 1, result));
        });
        mayContinue.complete(true);

        assertThat(leader.get()).isEqualTo("L");
        assertThatThrownBy(invalid::get).hasCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void followerDoesNotRunAgainAfterAnUnknownOutcome() {
        FutureTask<String> follower = follower(tx -> append(tx, "F"));
        node.when(Commit.class, FakeNode.silence());
        mayContinue.complete(true);
        FakeCluster.await(() -> !committedValues().isEmpty());
        boolean isShared = committedValues().getFirst().size() == 2;

        client.close();

        assertThatThrownBy(follower::get)
                .cause()
                .isInstanceOfSatisfying(
                        ConnectionException.class,
                        e -> assertThat(e.effect()).isEqualTo(isShared ? Effect.UNKNOWN : Effect.NONE));
    }

    @Test
    void stalledLeaderLosesItsPlace() throws Exception {
        RequestOptions options = RequestOptions.defaults().timeout(Duration.ofSeconds(3));

        assertThat(start(options, "awaitOrComplete", tx -> append(tx, "F")).get())
                .isEqualTo("F");

        mayContinue.complete(true);
        assertThat(leader.get()).isEqualTo("FL");
    }
}
