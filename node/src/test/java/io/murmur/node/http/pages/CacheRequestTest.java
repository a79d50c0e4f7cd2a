package io.murmur.node.http.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.node.http.HttpRefusal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes of caches as operators post them. */
class CacheRequestTest {

    private static CacheRequest read(String fields) throws HttpRefusal {
        return CacheRequest.read("{" + fields.replace('\'', '"') + "}");
    }

    @Test
    void settingsAreTextsOrWholeNumbersAndAPrefixIsAText() throws HttpRefusal {
        assertThat(read("'change': 'set', 'cache': 'x', 'ttl': '30m', 'max-entries': 10")
                        .settings())
                .containsExactly("ttl=30m", "max-entries=10");
        assertThat(read("'change': 'clear', 'cache': 'x', 'prefix': 'null'").prefix())
                .isEqualTo("null");
        assertThat(read("'change': 'clear', 'cache': 'x'").prefix()).isNull();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'change': 'clear', 'cache': 'x', 'prefix': null   | "prefix" is null: a text
            'change': 'clear', 'cache': 'x', 'prefix': false  | "prefix" is false: a text
            'change': 'clear', 'cache': 'x', 'prefix': 42     | "prefix" is 42: a text
            'change': 'clear', 'cache': 'x', 'prefix': []     | "prefix" is []: a text
            'change': 'create', 'cache': null                 | "cache" is null: a text
            'change': 'drop', 'cache': true                   | "cache" is true: a text
            'change': null, 'cache': 'x'                      | "change" is null: a text
            'change': 'set', 'cache': 'x', 'ttl': null        | "ttl" is null: a text or a whole number
            'change': 'set', 'cache': 'x', 'events': true     | "events" is true: a text or a whole number
            'change': 'set', 'cache': 'x', 'max-entries': 1.5 | "max-entries" is 1.5: a text or a whole number
            'cache': 'x'                                      | "change" is missing
            """)
    void aFieldOfAWrongTypeIsRefusedByName(String fields, String why) {
        assertThatThrownBy(() -> read(fields)).isInstanceOf(HttpRefusal.class).hasMessageContaining(why);
    }
}
