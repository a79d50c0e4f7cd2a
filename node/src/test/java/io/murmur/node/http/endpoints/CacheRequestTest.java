package io.murmur.node.http.endpoints;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.node.http.HttpStatusException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests parsing of {@code POST /caches/changes} bodies. */
class CacheRequestTest {

    private static CacheRequest read(String fields) throws HttpStatusException {
        return CacheRequest.read("{" + fields.replace('\'', '"') + "}");
    }

    @Test
    void parsesSettingsAndPrefix() throws HttpStatusException {
        assertThat(read("'change': 'set', 'cache': 'x', 'ttl': '30m', 'max-entries': 10")
                        .settings())
                .containsExactly("ttl=30m", "max-entries=10");
        assertThat(read("'change': 'clear', 'cache': 'x', 'prefix': 'null'").prefix())
                .isEqualTo("null");
        assertThat(read("'change': 'clear', 'cache': 'x'").prefix()).isNull();
    }

    @Test
    void rejectsEmptyPrefix() {
        assertThatThrownBy(() -> read("'change': 'clear', 'cache': 'x', 'prefix': ''"))
                .hasMessageContaining("the prefix is empty");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'change': 'clear', 'cache': 'x', 'prefix': null   | "prefix" is null: expected a string
            'change': 'clear', 'cache': 'x', 'prefix': false  | "prefix" is false: expected a string
            'change': 'clear', 'cache': 'x', 'prefix': 42     | "prefix" is 42: expected a string
            'change': 'clear', 'cache': 'x', 'prefix': []     | "prefix" is []: expected a string
            'change': 'create', 'cache': null                 | "cache" is null: expected a string
            'change': 'drop', 'cache': true                   | "cache" is true: expected a string
            'change': null, 'cache': 'x'                      | "change" is null: expected a string
            'change': 'set', 'cache': 'x', 'ttl': null        | "ttl" is null: expected a string or an integer
            'change': 'set', 'cache': 'x', 'events': true     | "events" is true: expected a string or an integer
            'change': 'set', 'cache': 'x', 'max-entries': 1.5 | "max-entries" is 1.5: expected a string or an integer
            'cache': 'x'                                      | "change" is missing
            """)
    void rejectsFieldOfWrongType(String fields, String why) {
        assertThatThrownBy(() -> read(fields))
                .isInstanceOf(HttpStatusException.class)
                .hasMessageContaining(why);
    }
}
