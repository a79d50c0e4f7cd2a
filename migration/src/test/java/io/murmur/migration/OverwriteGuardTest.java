package io.murmur.migration;

import static io.murmur.migration.MemorySide.string;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.murmur.migration.StateFolder.Start;
import io.murmur.migration.data.DatabaseKey;
import io.murmur.migration.data.KeyFilter;
import io.murmur.migration.data.MigrationException;
import io.murmur.migration.data.RedisKeyState;
import io.murmur.redis.rdb.RedisValue;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OverwriteGuardTest {
    /** Returns a side with keys in database 0. The key "db3" is in database 3. */
    private static MemorySide side(String keys) {
        MemorySide side = new MemorySide();
        for (String name : Splitter.on(' ').omitEmptyStrings().split(keys)) {
            RedisKeyState state = string(name, "1");
            DatabaseKey key =
                    new DatabaseKey(name.equals("db3") ? 3 : 0, state.key().name());
            side.put(new RedisKeyState(key, state.value(), RedisValue.Field.NEVER));
        }
        return side;
    }

    /** The previous command has skipped database 3. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    forward         | RESUME     | a  | a murmur:migration   | permitted
                    forward         | RESUME     | a  | ''                   | permitted
                    forward         | RESUME     | a  | a                    | may be newer
                    forward         | COPY_AGAIN | a  | a                    | may be newer
                    forward replace | RESUME     | a  | a                    | permitted
                    forward skip3   | RESUME     | a  | db3                  | permitted
                    forward         | COPY_AGAIN | a  | db3 murmur:migration | may be newer
                    forward replace | FIRST      | a  | a                    | permitted
                    forward replace | FIRST      | a  | a murmur:migration   | has not been cut over
                    reverse replace | FIRST      | a  | a murmur:migration   | has not been cut over
                    reverse         | RESUME     | a  | a murmur:migration   | has not been cut over
                    reverse         | RESUME     | a  | a                    | permitted
                    reverse replace | FIRST      | a  | ''                   | would empty Redis
                    reverse         | FIRST      | a  | a                    | Redis has keys
                    reverse replace | FIRST      | a  | a                    | permitted
                    reverse         | FIRST      | '' | a                    | permitted
                    """)
    void protectsKeysThatAreNotCopies(String command, Start start, String redis, String murmur, String expected)
            throws Exception {
        MigrationSettings settings = new MigrationSettings(
                "redis:6379",
                Path.of("state"),
                Set.of(),
                command.contains("skip3") ? Set.of(3) : Set.of(),
                command.contains("reverse"),
                command.contains("replace"),
                false,
                null);
        String outcome = "permitted";
        try {
            new OverwriteGuard(settings, side(redis)::filtered, side(murmur)::filtered)
                    .check(start, new KeyFilter(List.of(), Set.of(3)));
        } catch (MigrationException e) {
            outcome = e.getMessage();
        }
        assertThat(outcome).contains(expected);
    }
}
