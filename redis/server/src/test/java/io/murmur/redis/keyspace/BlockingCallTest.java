package io.murmur.redis.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.Key;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.data.CommandLine;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BlockingCallTest {

    @Test
    void popTriesAgainIfAnEarlierKeyAppearsForAnotherWaiter() {
        CommandLine worker = new CommandLine();
        CommandLine producer = new CommandLine(worker.keyspace);
        worker.waiters.add(CommandFamily.LIST, List.of(Key.of("test", "urgent")), () -> {}, 1);
        CompletableFuture<String> popped = worker.block("BLPOP urgent normal 0");
        assertThat(popped).isNotDone();

        producer.execute("RPUSH normal job");
        worker.keyspace.beforeTransaction(() -> producer.execute("RPUSH urgent other"));
        worker.waiters.wake(Key.of("test", "normal"));

        assertThat(popped).succeedsWithin(Duration.ofSeconds(10)).isEqualTo("[\"normal\", \"job\"]");
    }

    @Test
    void consumerDoesNotQueueIfStreamHasEntriesForAllWaiters() {
        CommandLine redis = new CommandLine();
        redis.execute("XGROUP CREATE s g 0 MKSTREAM");
        redis.execute("XGROUP CREATECONSUMER s g late");
        redis.waiters.add(new BinaryString(new byte[] {'g'}), List.of(new Key("test", new byte[] {'s'})), () -> {}, 1);
        redis.execute("XADD s 1 f v");
        redis.execute("XADD s 2 f v");

        assertThat(redis.execute("XREADGROUP GROUP g late COUNT 1 BLOCK 1000 STREAMS s >"))
                .contains("1-0");
    }

    @Test
    void newCommandSkipsTheQueueOnlyIfAllWaitersCanBeServed() {
        KeyWaiters waiters = new KeyWaiters(watched -> {});
        Key key = Key.of("default", "jobs");
        Runnable first = () -> {};
        Runnable second = () -> {};
        Runnable newcomer = () -> {};
        waiters.add("lists", List.of(key), first, 1);
        waiters.add("lists", List.of(key), second, 1);

        assertThat(waiters.mayTake("lists", key, newcomer, 2)).isFalse();
        assertThat(waiters.mayTake("lists", key, newcomer, 3)).isTrue();
        assertThat(waiters.mayTake("lists", key, first, 3)).isTrue();
        assertThat(waiters.mayTake("lists", key, second, 3)).isFalse();
    }
}
