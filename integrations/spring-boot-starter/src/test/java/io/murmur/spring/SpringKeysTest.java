package io.murmur.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Serializable;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;

/** Tests which method arguments are encoded as the same cache key. */
class SpringKeysTest {

    private static byte[] bytes(Object key) {
        return SpringKeys.CODEC.encode(key);
    }

    @Test
    void keyIgnoresObjectIdentity() {
        byte[] same = bytes(new SimpleKey("EUR", "EUR"));

        assertThat(bytes(new SimpleKey(new String("EUR"), new String("EUR")))).isEqualTo(same);
        assertThat(bytes(new SimpleKey("EUR", "USD"))).isNotEqualTo(same);
    }

    @Test
    void equalCollectionsAreOneKey() {
        assertThat(bytes(List.of(1, 2))).isEqualTo(bytes(new ArrayList<>(List.of(1, 2))));
        assertThat(bytes(new LinkedHashSet<>(List.of(1, 2)))).isEqualTo(bytes(new LinkedHashSet<>(List.of(2, 1))));
        assertThat(bytes(Map.of("a", List.of(1), "b", 2)))
                .isEqualTo(bytes(new TreeMap<>(Map.of("a", new ArrayList<>(List.of(1)), "b", 2)).descendingMap()));
        assertThat(bytes(new SimpleKey("a", List.of(1, 2))))
                .isEqualTo(bytes(new SimpleKey("a", new ArrayList<>(List.of(1, 2)))));
    }

    @Test
    void differentCollectionsAreDifferentKeys() {
        assertThat(List.of(
                        List.of(1, 2),
                        List.of(2, 1),
                        Set.of(1, 2),
                        Set.of(List.of(1, 2)),
                        Map.of(1, 2),
                        new SimpleKey(1, 2)))
                .extracting(SpringKeysTest::bytes)
                .doesNotHaveDuplicates();
    }

    private static final class Query extends HashMap<String, String> {
        private static final long serialVersionUID = 1;

        final String tenant;

        Query(String tenant) {
            this.tenant = tenant;
        }

        @Override
        public String toString() {
            return tenant + super.toString();
        }
    }

    @Test
    void rejectsCustomMapSubclass() {
        assertThatThrownBy(() -> bytes(new Query("a")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("Query", "Map of java.util", "@Cacheable(key");
    }

    @Test
    void anArgumentPassedTwiceIsTheSameKeyAsTwoEqualArguments() {
        LocalDate day = LocalDate.of(2026, 1, 2);

        assertThat(bytes(new SimpleKey(day, day)))
                .isEqualTo(bytes(new SimpleKey(day, LocalDate.of(2026, 1, 2))))
                .isEqualTo(bytes(new SimpleKey((Object[]) new LocalDate[] {day, day})));
    }

    private enum Size {
        SMALL;

        @Override
        public String toString() {
            return "a size";
        }
    }

    @Test
    void encodesEnumByName() {
        assertThat(bytes(Size.SMALL)).asString().isEqualTo("SMALL");
    }

    @Test
    void rejectsNonSerializableKeyWithAdvice() {
        assertThatThrownBy(() -> bytes(new Object()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("implement Serializable");
    }

    private record Search(Object first, @Nullable Object second) {}

    @Test
    void recordKeysNeedNotBeSerializable() {
        assertThat(bytes(new SimpleKey(new Search(Set.of("b", "a"), 1L), null)))
                .asString()
                .endsWith("SpringKeysTest$Search(first=set(String'a',String'b'),second=Long'1'),null)");
    }

    @Test
    void compositeKeysAreUnambiguous() {
        assertThat(List.of(
                        new SimpleKey("a", "b"),
                        "(String'a',String'b')",
                        new SimpleKey("a',String'b"),
                        new Search(1, null),
                        new Search(1, "null"),
                        new Search(1L, null),
                        new Search(1.0, null),
                        new Search("1", null),
                        List.of("?"),
                        List.of("\ud83d")))
                .extracting(SpringKeysTest::bytes)
                .doesNotHaveDuplicates();
    }

    private record Traced(int id, String trace) implements Serializable {
        @Override
        public boolean equals(Object other) {
            return other instanceof Traced that && id == that.id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    @Test
    void rejectsRecordWhoseEqualsIgnoresAComponent() {
        assertThatThrownBy(() -> bytes(new Traced(1, "t"))).hasMessageContaining("equals ignores its field 'trace'");
    }
}
