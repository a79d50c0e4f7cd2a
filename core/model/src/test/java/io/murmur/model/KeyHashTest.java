package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyHashTest {

    @ParameterizedTest
    @CsvSource({
        "'', -3802926260614335952",
        "'seven..', -8916588887998102210",
        "'eight...', -1295442959110330785",
        "'user:1000:größe', -8967386655609513748",
        "'two words, and a bit', -8426029942191305061",
    })
    void hashesStayCompatibleWithExistingSsTables(String key, long hash) {
        assertThat(KeyHash.of(Key.of("default", key))).isEqualTo(hash);
    }
}
