package io.murmur.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.session.CommandTable;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ResolvedCommand;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests how the number of commands in flight follows their latency. */
class CommandPipelineTest {

    private static final ResolvedCommand GET = new ResolvedCommand(
            CommandTable.get("get"), CommandRequest.of("get", "a"), Levels.CACHE_DEFAULTS, CacheSettings.named("test"));

    private final CommandPipeline pipeline = new CommandPipeline(1 << 20, new PipelineBudget(16 << 20));

    /** Starts commands until the pipeline is full, and returns their number. */
    private int fill() {
        int started = 0;
        for (; pipeline.hasCapacity(); started++) {
            pipeline.add(new PendingCommand(GET, true, 0, (command, reply) -> {}), GET);
        }
        return started;
    }

    private void observe(int commands, Duration latency) {
        for (int command = 0; command < commands; command++) {
            pipeline.adaptWindow(latency.toNanos());
        }
    }

    @Test
    void windowShrinksToOneCommandWhileCommandsAreSlowAndThenRecovers() {
        observe(100, Duration.ofSeconds(3));
        assertThat(fill()).isOne();

        observe(2, Duration.ofSeconds(1));
        assertThat(fill()).isEqualTo(8);
    }
}
