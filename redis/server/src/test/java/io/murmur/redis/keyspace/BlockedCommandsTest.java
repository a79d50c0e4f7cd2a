package io.murmur.redis.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import java.util.List;
import org.junit.jupiter.api.Test;

class BlockedCommandsTest {

    @Test
    void newCommandSkipsTheQueueOnlyIfAllWaitersCanBeServed() {
        BlockedCommands waiters = new BlockedCommands();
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
