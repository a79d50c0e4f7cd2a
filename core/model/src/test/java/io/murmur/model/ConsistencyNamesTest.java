package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConsistencyNamesTest {

    @ParameterizedTest
    @EnumSource(Consistency.Named.class)
    void parsesEveryNamedLevel(Consistency.Named level) {
        assertThat(Consistency.parse(level.name())).isEqualTo(level);
    }

    @ParameterizedTest
    @CsvSource({
        "quorum, QUORUM",
        "Local-Quorum, LOCAL_QUORUM",
        "local_one, LOCAL_ONE",
        "' each-quorum ', EACH_QUORUM",
        "any, ANY"
    })
    void parsesMixedCaseHyphensAndSpaces(String text, Consistency.Named level) {
        assertThat(Consistency.parse(text)).isEqualTo(level);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 2", "' 3 ', 3", "255, 255", "007, 7"})
    void parsesNumericLevel(String text, int replicas) {
        assertThat(Consistency.parse(text)).isEqualTo(new Consistency.Count(replicas));
    }

    @Test
    void formatsNumericLevel() {
        assertThat(Consistency.parse("2").toString()).isEqualTo("2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "256", "1000", "99999999999999999999"})
    void rejectsNumberOutOfRange(String text) {
        assertThatThrownBy(() -> Consistency.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageEndingWith("1 to 255: " + text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "most", "-1", "1.5", "QUORUM!", "\u0662", "LOCAL QUORUM"})
    void rejectsUnknownLevelAndListsValidOnes(String text) {
        assertThatThrownBy(() -> Consistency.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'" + text + "'")
                .hasMessageContaining("EACH_QUORUM");
    }
}
