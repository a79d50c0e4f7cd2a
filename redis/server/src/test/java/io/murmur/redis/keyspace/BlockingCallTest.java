package io.murmur.redis.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.datatypes.waiting.KeyWaiters.Waiter;
import io.murmur.model.Key;
import io.murmur.protocol.Failure;
import io.murmur.redis.command.data.CommandLine;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BlockingCallTest {

    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Failure TIMEOUT = new Failure.Timeout(1, 2, Failure.Effect.NONE);

    @ParameterizedTest
    @CsvSource({
        "RPUSH k job, BLPOP k 0",
        "RPUSH k job, BLMOVE k to LEFT RIGHT 0",
        "ZADD k 1 job, BZPOPMIN k 0",
        "XADD s 1 f job, XREAD BLOCK 0 STREAMS s 0",
        "XADD s 1 f job, XREADGROUP GROUP g c BLOCK 0 STREAMS s >"
    })
    void keepsWaitingAfterAttemptsThatFailWithoutEffect(String write, String read) {
        CommandLine redis = new CommandLine();
        redis.execute("XGROUP CREATE s g 0 MKSTREAM");
        redis.execute(write);
        redis.keyspace.failReads(1, TIMEOUT);
        redis.keyspace.failReads(1, new Failure.Unavailable(1, 2));
        redis.keyspace.failReads(1, new Failure.Overloaded("here"));

        assertThat(redis.block(read)).succeedsWithin(PATIENCE).asString().contains("job");
    }

    @Test
    void keepsWaitingAlthoughAnEarlierAttemptCreatedTheConsumer() {
        CommandLine worker = new CommandLine();
        worker.execute("XGROUP CREATE s g 0 MKSTREAM");
        CompletableFuture<String> read = worker.block("XREADGROUP GROUP g new BLOCK 0 STREAMS s >");

        new CommandLine(worker.keyspace).execute("XADD s 1 f job");
        worker.keyspace.failReads(1, TIMEOUT);
        worker.waiters.wake(Key.of("test", "s"));

        assertThat(read).succeedsWithin(PATIENCE).asString().contains("job");
    }

    @ParameterizedTest
    @ValueSource(strings = {"XREAD BLOCK 500 STREAMS s $", "XREAD BLOCK 500 STREAMS other s 0 +"})
    void reportsFailureBeforeThePositionIsResolved(String read) {
        CommandLine redis = new CommandLine();
        redis.keyspace.failReads(1, TIMEOUT);

        assertThat(redis.execute(read)).startsWith("(error) TIMEOUT");
    }

    @Test
    void keepsWaitingOnceThePositionIsResolved() {
        CommandLine reader = new CommandLine();
        CompletableFuture<String> read = reader.block("XREAD BLOCK 0 STREAMS s $");

        new CommandLine(reader.keyspace).execute("XADD s 1 f job");
        reader.keyspace.failReads(1, TIMEOUT);
        reader.waiters.wake(Key.of("test", "s"));

        assertThat(read).succeedsWithin(PATIENCE).asString().contains("job");
    }

    @Test
    void keepsItsPositionWhileThereIsNoMemoryForTheReply() {
        CommandLine reader = new CommandLine();
        AtomicInteger attempts = new AtomicInteger();
        reader.hasReplyMemory = bytes -> attempts.incrementAndGet() > 1;
        CompletableFuture<String> read = reader.block("XREAD BLOCK 0 STREAMS s $");

        new CommandLine(reader.keyspace).execute("XADD s 1 f " + "x".repeat(100_000));
        reader.waiters.wake(Key.of("test", "s"));

        assertThat(read).succeedsWithin(PATIENCE).asString().contains("1-0");
        assertThat(attempts).hasValue(2);
    }

    @Test
    void failingCommandDoesNotHoldUpLaterWaiters() {
        CommandLine redis = new CommandLine();
        CompletableFuture<String> popped = redis.block("BLPOP k other 0");
        redis.keyspace.failReads(1000, TIMEOUT);
        CompletableFuture<Boolean> nextWaiterIsWoken = new CompletableFuture<>();
        redis.waiters.add(new Waiter(
                redis.waiters.newTicket("list", 1, 0),
                null,
                List.of(Key.of("test", "k")),
                () -> nextWaiterIsWoken.complete(true)));

        redis.waiters.wake(Key.of("test", "k"));

        assertThat(nextWaiterIsWoken).succeedsWithin(PATIENCE);
        assertThat(popped).isNotDone();
    }

    @Test
    void failingCommandEndsAtItsOwnTimeout() {
        CommandLine redis = new CommandLine();
        redis.keyspace.failReads(1000, TIMEOUT);

        assertThat(redis.block("BLPOP k 0.2")).succeedsWithin(PATIENCE).isEqualTo("nil");
    }

    @Test
    void reportsFailureThatMayHaveTakenEffectOrNeedsAnOperator() {
        CommandLine redis = new CommandLine();
        redis.keyspace.failReads(1, new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN));
        redis.keyspace.failReads(1, new Failure.StorageFailed("damaged", Failure.Effect.NONE));

        assertThat(redis.execute("BLPOP k 0")).endsWith("the outcome is unknown");
        assertThat(redis.execute("BLPOP k 0")).startsWith("(error) IOERR");
    }

    @ParameterizedTest
    @ValueSource(strings = {"XREAD STREAMS s 0", "XREADGROUP GROUP g c BLOCK 10 STREAMS s 0"})
    void commandThatCannotBlockReportsTheFailure(String read) {
        CommandLine redis = new CommandLine();
        redis.keyspace.failReads(1, TIMEOUT);

        assertThat(redis.execute(read)).startsWith("(error) TIMEOUT");
    }

    @Test
    void popTriesAgainIfAnEarlierKeyAppearsForAnotherWaiter() {
        CommandLine worker = new CommandLine();
        CommandLine producer = new CommandLine(worker.keyspace);
        worker.waiters.add(
                new Waiter(worker.waiters.newTicket("list", 1, 0), null, List.of(Key.of("test", "urgent")), () -> {}));
        CompletableFuture<String> popped = worker.block("BLPOP urgent normal 0");
        assertThat(popped).isNotDone();

        producer.execute("RPUSH normal job");
        worker.keyspace.beforeTransaction(() -> producer.execute("RPUSH urgent other"));
        worker.waiters.wake(Key.of("test", "normal"));

        assertThat(popped).succeedsWithin(Duration.ofSeconds(10)).isEqualTo("[\"normal\", \"job\"]");
    }

    @Test
    void claimingReadWakesWhenAnEntryBecomesIdleWithoutAWrite() {
        CommandLine redis = new CommandLine();
        redis.execute("XGROUP CREATE s g 0 MKSTREAM");
        redis.execute("XADD s 1 f job");
        redis.execute("XREADGROUP GROUP g dead STREAMS s >");
        CompletableFuture<String> read = redis.block("XREADGROUP GROUP g c BLOCK 0 CLAIM 60000 STREAMS s >");
        redis.keyspace.advanceClock(60_000);

        assertThat(read).succeedsWithin(PATIENCE).asString().contains("job");
    }

    @Test
    void claimingReadGetsReleasedEntryAlthoughAnOrdinaryReadWaitsLonger() {
        CommandLine redis = new CommandLine();
        redis.execute("XGROUP CREATE s g 0 MKSTREAM");
        redis.execute("XADD s 1 f job");
        redis.execute("XREADGROUP GROUP g a STREAMS s >");
        redis.waiters.add(
                new Waiter(redis.waiters.newTicket("-1 g", 1, 0), null, List.of(Key.of("test", "s")), () -> {}));
        CompletableFuture<String> read = redis.block("XREADGROUP GROUP g c BLOCK 0 CLAIM 60000 STREAMS s >");
        new CommandLine(redis.keyspace).execute("XNACK s g FAIL IDS 1 1");
        redis.waiters.wake(Key.of("test", "s"));

        assertThat(read).succeedsWithin(PATIENCE).asString().contains("job");
    }

    @Test
    void consumerDoesNotQueueIfStreamHasEntriesForAllWaiters() {
        CommandLine redis = new CommandLine();
        redis.execute("XGROUP CREATE s g 0 MKSTREAM");
        redis.execute("XGROUP CREATECONSUMER s g late");
        redis.waiters.add(new Waiter(
                redis.waiters.newTicket("-1 g", 1, 0), null, List.of(new Key("test", new byte[] {'s'})), () -> {}));
        redis.execute("XADD s 1 f v");
        redis.execute("XADD s 2 f v");

        assertThat(redis.execute("XREADGROUP GROUP g late COUNT 1 BLOCK 1000 STREAMS s >"))
                .contains("1-0");
    }

    @Test
    void newCommandSkipsTheQueueOnlyIfAllWaitersCanBeServed() {
        KeyWaiters waiters = new KeyWaiters(() -> 0, (watched, action) -> {});
        Key key = Key.of("default", "jobs");
        Waiter first = new Waiter(waiters.newTicket("lists", 1, 0), null, List.of(key), () -> {});
        Waiter second = new Waiter(waiters.newTicket("lists", 1, 0), null, List.of(key), () -> {});
        Waiter newcomer = new Waiter(waiters.newTicket("lists", 1, 0), null, List.of(key), () -> {});
        waiters.add(first);
        waiters.add(second);

        assertThat(waiters.mayTake(newcomer, key, 2, 1)).isFalse();
        assertThat(waiters.mayTake(newcomer, key, 3, 1)).isTrue();
        assertThat(waiters.mayTake(newcomer, key, 3, 2)).isFalse();
        assertThat(waiters.mayTake(first, key, 3, 1)).isTrue();
        assertThat(waiters.mayTake(second, key, 3, 1)).isFalse();
    }
}
