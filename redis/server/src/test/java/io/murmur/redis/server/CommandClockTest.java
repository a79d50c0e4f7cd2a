package io.murmur.redis.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.Commands;
import io.murmur.redis.monitor.CommandWatch;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.KeyPlaces;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.NoLine;
import io.murmur.redis.session.ResolvedCommand;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CommandClockTest {

    private final Command get = Command.reading("get", 2, KeyPlaces.ONE, "", "", call -> {});
    private final Commands commands = new Commands(List.of(new CommandGroup() {
        @Override
        public CommandFamily family() {
            return CommandFamily.STRING;
        }

        @Override
        public List<Command> commands() {
            return List.of(get);
        }
    }));
    private final Statistics statistics = new Statistics(commands);
    private final CommandWatch watch = statistics.watch();
    private final ClientSession session =
            new ClientSession(1, new EmbeddedChannel().eventLoop(), CacheSettings.named("test"), new NoLine());
    private final CommandClock clock = new CommandClock(statistics, session);

    private void run(String key, Runnable work) {
        CommandRequest request = CommandRequest.of("get", key);
        ResolvedCommand resolved =
                new ResolvedCommand(get, request, Levels.OF_CACHE, session.cache(), new int[] {key.hashCode()});
        PendingCommand pending = new PendingCommand(resolved, true, clock.begins(resolved), (command, reply) -> {});
        work.run();
        clock.ended(pending, Reply.OK);
    }

    private List<String> slowKeys() {
        return watch.slowLog().latest(100).stream()
                .map(entry -> new String(entry.words().get(1), UTF_8))
                .toList();
    }

    /** As long as two turns of the watch, which it hears of. */
    private void workLong() {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2 * CommandWatch.TURN_MILLIS);
        while (System.nanoTime() < end) {
            Thread.onSpinWait();
        }
        watch.nextTurn();
    }

    @Test
    void ofCommandsThatAreTimedTogetherTheSlowOneIsLogged() {
        watch.slowMicros(TimeUnit.MILLISECONDS.toMicros(2 * CommandWatch.TURN_MILLIS));
        for (int i = 0; i < 10; i++) {
            run("quick-" + i, () -> {});
        }
        run("slow", this::workLong);
        for (int i = 10; i < 20; i++) {
            run("quick-" + i, () -> {});
        }
        clock.endRow();

        assertThat(slowKeys()).contains("slow");
        assertThat(statistics.of(get).calls()).isEqualTo(21);
    }

    @Test
    void whoeverWantsToKnowOfQuickCommandsHearsOfEach() {
        watch.slowMicros(0);
        run("before-the-clock-knows", () -> {});
        for (int i = 0; i < 3; i++) {
            run("key-" + i, () -> {});
        }
        assertThat(slowKeys()).containsExactly("key-2", "key-1", "key-0", "before-the-clock-knows");

        watch.slowMicros(-1);
        run("unseen", () -> {});
        clock.endRow();
        assertThat(watch.slowLog().length()).isEqualTo(4);
    }
}
