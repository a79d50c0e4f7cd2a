package io.murmur.redis.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.command.Commands;
import io.murmur.redis.monitor.CommandObserver;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.StubConnection;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CommandTimerTest {

    private final Command get = CommandTable.get("get");
    private final Commands commands = new Commands(List.of(get));
    private final Statistics statistics = new Statistics(commands, new SlowLog(Duration.ofDays(1)));
    private final CommandObserver observer = statistics.observer();
    private final ClientSession session =
            new ClientSession(1, new EmbeddedChannel().eventLoop(), CacheSettings.named("test"), new StubConnection());
    private final CommandTimer clock = new CommandTimer(
            statistics, session, new SlowCommands(observer.slowLog(), session, System::nanoTime), System::nanoTime);

    private void run(String key, Runnable work) {
        CommandRequest request = CommandRequest.of("get", key);
        ResolvedCommand resolved = new ResolvedCommand(get, request, Levels.CACHE_DEFAULTS, session.cache());
        PendingCommand pending = new PendingCommand(resolved, true, clock.onStarted(resolved), (command, reply) -> {});
        work.run();
        clock.onCompleted(pending, Reply.OK);
    }

    private List<String> slowKeys() {
        return observer.slowLog().latest(100).stream()
                .map(entry -> new String(entry.request().arguments().get(1), UTF_8))
                .toList();
    }

    /** Spins for two ticks of the observer's coarse clock, and then advances that clock. */
    private void simulateSlowCommand() {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2 * CommandObserver.TICK_MILLIS);
        while (System.nanoTime() < end) {
            Thread.onSpinWait();
        }
        observer.tick();
    }

    @Test
    void logsSlowCommandWithinBatch() {
        observer.slowLog().thresholdMicros(TimeUnit.MILLISECONDS.toMicros(2 * CommandObserver.TICK_MILLIS));
        for (int i = 0; i < 10; i++) {
            run("quick-" + i, () -> {});
        }
        run("slow", this::simulateSlowCommand);
        for (int i = 10; i < 20; i++) {
            run("quick-" + i, () -> {});
        }
        clock.endBatch();

        assertThat(slowKeys()).contains("slow");
        assertThat(statistics.of(get).calls()).isEqualTo(21);
    }

    @Test
    void zeroThresholdLogsEveryCommand() {
        observer.slowLog().thresholdMicros(0);
        run("before-the-clock-knows", () -> {});
        for (int i = 0; i < 3; i++) {
            run("key-" + i, () -> {});
        }
        assertThat(slowKeys()).containsExactly("key-2", "key-1", "key-0", "before-the-clock-knows");

        observer.slowLog().thresholdMicros(-1);
        run("unseen", () -> {});
        clock.endBatch();
        assertThat(observer.slowLog().length()).isEqualTo(4);
    }
}
