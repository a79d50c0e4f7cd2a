package io.murmur.redis.command.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandTable;
import org.junit.jupiter.api.Test;

class CommandCategoriesTest {

    @Test
    void tableUsesOnlyKnownCategories() {
        assertThat(CommandTable.rows()).flatMap(Command::categories).isSubsetOf(CommandCategories.NAMES);
    }
}
