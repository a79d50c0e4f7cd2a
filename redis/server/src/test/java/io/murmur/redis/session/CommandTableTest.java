package io.murmur.redis.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.redis.session.Command.Flag;
import io.murmur.security.Permission;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandTableTest {

    @Test
    void rejectsInvalidRows() {
        for (String table : List.of(
                "get 2 1 r readonly string -",
                "get 2 one r readonly string - 1.0.0 Gets.",
                "get 2 1 x readonly string - 1.0.0 Gets.",
                "get 2 1 r readolny string - 1.0.0 Gets.",
                "get 2 1 r readonly string get 1.0.0 Gets.",
                "get 2 1 r readonly string - 1.0.0 Gets.\n".repeat(2))) {
            assertThatThrownBy(() -> CommandTable.parse(table), table)
                    .hasMessageStartingWith("invalid row in commands.txt: get");
        }
    }

    @Test
    void commandsWithKeysNeedPermissionsThatMatchTheirFlags() {
        assertThat(CommandTable.rows())
                .filteredOn(row -> row.keys().hasKeys())
                .isNotEmpty()
                .allSatisfy(row -> assertThat(row.permissions())
                        .contains(row.has(Flag.WRITE) ? Permission.WRITE : Permission.READ));
    }

    /** A pipeline runs a command with keys concurrently with others, unless it is {@link Flag#NOT_QUEUED}. */
    @Test
    void commandsWithKeysThatChangeTheConnectionAreBarriers() {
        assertThat(CommandTable.rows())
                .filteredOn(row -> row.keys().hasKeys() && row.has(Flag.NOSCRIPT) && !row.isScript())
                .isNotEmpty()
                .allMatch(row -> row.has(Flag.NOT_QUEUED));
    }

    @Test
    void subcommandsFollowTheirContainer() {
        assertThat(CommandTable.rows())
                .filteredOn(row -> row.name().contains("|"))
                .isNotEmpty()
                .allMatch(row -> CommandTable.get(
                                row.name().substring(0, row.name().indexOf('|')))
                        .isContainer());
    }
}
