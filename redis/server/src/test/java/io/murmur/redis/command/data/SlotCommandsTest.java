package io.murmur.redis.command.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Key;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlotCommandsTest {

    private static final String SLOT = String.valueOf(Key.of("test", "{tag}").slot());

    private final CommandLine commands = new CommandLine();

    private void set(int keys, String suffix) {
        for (int number = 0; number < keys; number++) {
            commands.execute("SET {tag}" + number + suffix + " v");
        }
        commands.execute("SET other v");
    }

    private List<? extends Reply> list(int max) {
        return ((Reply.Array) commands.send(CommandRequest.of("CLUSTER", "GETKEYSINSLOT", SLOT, "" + max))).items();
    }

    @Test
    void limitsReplySize() {
        set(100, "x".repeat(62_000));

        assertThat(list(1_000)).hasSize(17);
        assertThat(commands.execute("CLUSTER COUNTKEYSINSLOT " + SLOT)).isEqualTo("100");
    }

    @Test
    void listsAndCountsSeveralPages() {
        set(700, "");

        assertThat(list(1_000)).hasSize(700);
        assertThat(list(300)).hasSize(300);
        assertThat(list(0)).isEmpty();
        assertThat(commands.execute("CLUSTER COUNTKEYSINSLOT " + SLOT)).isEqualTo("700");
    }
}
