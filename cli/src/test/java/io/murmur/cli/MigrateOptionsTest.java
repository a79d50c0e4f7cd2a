package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MigrateOptionsTest {
    @ParameterizedTest
    @CsvSource({
        "start --skip-keys a b redis://user:hunter2@old, redis://...@old",
        "redis://user:hunter2@old, redis://...@old",
        "cut-over --max-pause 0, --max-pause must be",
        "verify --http other:8101, Unknown option",
        "roll-back --no-pause, Unknown option"
    })
    void rejectsOptionsWithoutShowingThePassword(String options, String expected) {
        StringWriter err = new StringWriter();
        assertThat(Main.commandLine("migrate").setErr(new PrintWriter(err)).execute(("migrate " + options).split(" ")))
                .isEqualTo(2);
        assertThat(err.toString()).contains(expected).doesNotContain("hunter2");
    }
}
