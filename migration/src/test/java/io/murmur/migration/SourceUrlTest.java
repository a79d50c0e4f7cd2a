package io.murmur.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SourceUrlTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    redis://old_redis                     | false | old_redis:6379  |     |
                    rediss://ann@[::1]:7000/              | true  | ::1:7000        | ann |
                    redis://:p@s/s+%25#@host:1            | false | host:1          |     | p@s/s+%#
                    rediss-sentinel://ann:secret@b,a:1#m  | true  | a:1,b:26379#m   | ann | secret
                    """)
    void parses(String text, boolean usesTls, String shown, @Nullable String user, @Nullable String password) {
        SourceUrl url = SourceUrl.parse(text);

        assertThat(url).hasToString(shown);
        assertThat(url.usesTls()).isEqualTo(usesTls);
        assertThat(url.user()).isEqualTo(user);
        assertThat(url.password()).isEqualTo(password);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "http://:secret@host",
                "redis://:secret@host:65536",
                "redis://:secret@host/2",
                "redis://:secret@a,b",
                "redis://:secret@host#master",
                "redis://:secret%@host",
                "redis-sentinel://:secret@host"
            })
    void rejectsWithoutShowingThePassword(String text) {
        assertThatThrownBy(() -> SourceUrl.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("URL")
                .hasMessageNotContaining("secret");
    }
}
