package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MigrateOptionsTest {
    @ParameterizedTest
    @CsvSource({
        "--skip-keys a b redis://user:hunter2@old, redis://...@old",
        "--cut-over --cache sessions, pass only its --state",
        "--verify --http other:8101, pass only its --state",
        "redis://old --no-pause, --no-pause needs --cut-over"
    })
    void rejectsOptionsWithoutShowingThePassword(String options, String expected) {
        StringWriter err = new StringWriter();
        assertThat(Main.commandLine("migrate").setErr(new PrintWriter(err)).execute(("migrate " + options).split(" ")))
                .isEqualTo(2);
        assertThat(err.toString()).contains(expected).doesNotContain("hunter2");
    }
}
