package io.murmur.redis.command;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.redis.session.CommandTable;
import org.junit.jupiter.api.Test;

/** Tests the checks that keep a node from starting if its handlers do not match the table. */
class CommandHandlersTest {

    private final CommandHandlers handlers = new CommandHandlers();

    @Test
    void rejectsRowWithoutHandler() {
        CommandTable.rows().stream()
                .filter(row -> !row.requiresSubcommand() && !row.name().equals("config|get"))
                .forEach(row -> handlers.add(row.name(), call -> {}));
        assertThatThrownBy(handlers::checkComplete).hasMessage("no handler for config|get");
    }

    @Test
    void rejectsHandlerWithoutRow() {
        assertThatThrownBy(() -> handlers.add("gett", call -> {})).hasMessageEndingWith("no row for gett");
    }

    @Test
    void rejectsSecondHandler() {
        handlers.add("get", call -> {});
        assertThatThrownBy(() -> handlers.add("get", call -> {})).hasMessage("second handler for get");
    }
}
