package io.murmur.spring.serializer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.murmur.client.Codec;
import java.io.Serializable;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.Year;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.LinkedCaseInsensitiveMap;
import org.springframework.util.LinkedMultiValueMap;

/** Tests that values come back equal, or are rejected with a clear error. */
class SerializersTest {

    private static final ClassLoader LOADER = SerializersTest.class.getClassLoader();

    private final Codec<Object> json = codec("json", LOADER, "io.murmur.spring", "org.springframework.util.*");

    private static Codec<Object> codec(String name, ClassLoader loader, String... allowed) {
        return new Serializers(loader, List.of(allowed), custom -> null).get(name);
    }

    private sealed interface Payment {}

    private record Card(long cents, Instant at, Size size) implements Payment {}

    private record Cash() implements Payment {}

    private record Box<T>(T content) implements Serializable {}

    private record Declared(
            Payment payment,
            Map<Long, List<Payment>> history,
            Serializable id,
            Number amount,
            char grade,
            float weight,
            ZoneOffset offset,
            @Nullable String note) {}

    private enum Size {
        SMALL {
            @Override
            public String toString() {
                return "S";
            }
        }
    }

    private static final Card CARD = new Card(5, Instant.EPOCH, Size.SMALL);

    private record Login(
            @JsonIgnore @Nullable String password,
            String name,
            @JsonIgnore(false) int attempts) {}

    private static final class Account {
        private final String name = "ada";
        private @Nullable String token;

        @JsonIgnore
        @Nullable
        String getToken() {
            return token;
        }
    }

    @Test
    void omitsFieldsWithJsonIgnore() {
        Codec<Object> json = new Serializers(LOADER, List.of("io.murmur.spring"), _ -> null).getForCache("json");
        Account account = new Account();
        account.token = "secret";
        byte[] stored = json.encode(List.of(new Login("secret", "ada", 2), account));

        assertThat(new String(stored, StandardCharsets.UTF_8)).doesNotContain("secret");
        List<?> decoded = (List<?>) json.decode(stored);
        assertThat(decoded.getFirst()).isEqualTo(new Login(null, "ada", 2));
        assertThat(((Account) decoded.getLast()).getToken()).isNull();
        assertThat(((Account) decoded.getLast()).name).isEqualTo("ada");
    }

    @Test
    void valuesComeBackEqualAtAnyDepth() {
        List<?> values = List.of(
                "",
                "1",
                "\"é😀\n",
                "cut\ud83d",
                "\ud83dx",
                true,
                1,
                1L,
                (short) 1,
                (byte) 1,
                'c',
                0.1f,
                -0.0,
                1e300,
                Double.NaN,
                Long.MIN_VALUE,
                new BigDecimal("1.10"),
                new UUID(1, 2),
                Locale.GERMANY,
                Instant.MAX,
                Year.of(5),
                ZoneId.of("Europe/Paris"),
                ZonedDateTime.parse("2026-10-25T02:30+01:00[Europe/Paris]"),
                Date.from(Instant.EPOCH),
                Timestamp.from(Instant.ofEpochSecond(1, 1)),
                Size.SMALL,
                CARD,
                new Cash(),
                Optional.of(CARD),
                Optional.empty(),
                OptionalLong.of(1),
                List.of(),
                Stream.of(CARD, null).toList(),
                Set.of(1, 1L),
                Map.of("@type", "value"),
                Map.entry(1L, CARD),
                List.copyOf(new HashMap<>(Collections.singletonMap(1, null)).entrySet()),
                EnumSet.of(Size.SMALL),
                EnumSet.noneOf(Size.class),
                new Declared(CARD, Map.of(1L, List.of(CARD, new Cash())), Locale.UK, 1L, '1', 1, ZoneOffset.UTC, null),
                new Declared(CARD, Map.of(), "id", 1, 'a', Float.NaN, ZoneOffset.MAX, "note"));
        for (Object value : values) {
            for (Object nested : List.of(value, new Box<>(new Box<>(value)), Map.of(value, List.of(value)))) {
                assertThat(json.decode(json.encode(nested))).isEqualTo(nested);
            }
        }
    }

    @Test
    void preservesArraysAndPublicCollectionClasses() {
        for (Object value : List.of(
                new byte[] {1},
                new long[][] {{1}},
                new Payment[] {CARD},
                new TreeMap<>(Map.of(1, CARD)),
                new EnumMap<>(Map.of(Size.SMALL, CARD)),
                new EnumMap<>(Size.class),
                new ConcurrentHashMap<>(Map.of(1, CARD)),
                new LinkedMultiValueMap<>(Map.of("a", List.of(1L))))) {
            assertThat(json.decode(json.encode(value))).isEqualTo(value).hasSameClassAs(value);
        }
        assertThat(json.decode(json.encode(new TreeSet<>(Set.of(1, 2)).descendingSet())))
                .hasToString("[2, 1]");
    }

    private static class Entity {
        final long id;

        Entity(long id) {
            this.id = id;
        }
    }

    private static final class Customer extends Entity {
        private final List<Object> orders = new ArrayList<>();

        Customer(long id) {
            super(id);
        }
    }

    @Test
    void storesClassWithoutGettersOrDefaultConstructor() {
        Customer customer = new Customer(7);
        customer.orders.add(CARD);

        Customer copy = (Customer) json.decode(json.encode(customer));

        assertThat(copy.id).isEqualTo(7);
        assertThat(copy.orders).containsExactly(CARD);
    }

    @SuppressWarnings("HidingField")
    private static final class Supplier extends Entity {
        private final String id;

        Supplier(long number, String id) {
            super(number);
            this.id = id;
        }
    }

    @Test
    void storesFieldThatSubclassDeclaresAgain() {
        Supplier copy = (Supplier) json.decode(json.encode(new Supplier(7, "acme")));

        assertThat(copy.id).isEqualTo("acme");
        assertThat(((Entity) copy).id).isEqualTo(7);
    }

    private record Report(Map<String, Object> totals, List<Map<String, Object>> rows) implements Serializable {}

    @ParameterizedTest
    @ValueSource(strings = {"json", "java"})
    void jdbcRowsAndSortedMapsStayCaseInsensitive(String name) {
        Codec<Object> codec = codec(name, LOADER, "io.murmur.spring");
        for (Map<String, Object> row : List.<Map<String, Object>>of(
                new LinkedCaseInsensitiveMap<>(), new TreeMap<>(String.CASE_INSENSITIVE_ORDER))) {
            row.put("PRICE", BigDecimal.TEN);

            Report copy = (Report) codec.decode(codec.encode(new Report(row, List.of(row))));

            assertThat(copy.totals().get("price")).isEqualTo(BigDecimal.TEN);
            assertThat(copy.rows().get(0).get("price")).isEqualTo(BigDecimal.TEN);
        }
    }

    @Test
    void writesReadableJsonWithAStableFingerprint() {
        assertThat(json.encode(List.of(CARD)))
                .asString()
                .isEqualTo("[{\"@type\":\"" + Card.class.getName()
                        + "#2hny7wsj0wuih\",\"cents\":5,\"at\":\"1970-01-01T00:00:00Z\",\"size\":\"SMALL\"}]");
    }

    @Test
    void rejectsCyclesAndOpaqueObjects() {
        Customer customer = new Customer(7);
        customer.orders.add(customer);

        assertThatThrownBy(() -> json.encode(customer)).hasMessageContainingAll("Customer", "cycle", "java");
        assertThatThrownBy(() -> json.encode(new Box<>(Thread.currentThread())))
                .hasMessageContainingAll("java.lang.Thread", "Serializable");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "1 2",
                "1.5",
                "[1",
                "{}",
                "{\"name\":1}",
                "{\"@type\":\"java.lang.ProcessBuilder\",\"command\":[]}"
            })
    void rejectsForeignJson(String text) {
        assertThatThrownBy(() -> json.decode(Codec.string().encode(text))).isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"json", "java"})
    void enforcesAllowListOnWriteAndRead(String name) {
        Codec<Object> strict = codec(name, LOADER, "io.murmur.spr");
        for (Object value : List.of(List.of(new Box<>(1)), new Box<?>[0][], EnumSet.noneOf(Size.class))) {
            byte[] stored = codec(name, LOADER, "*").encode(value);

            assertThatThrownBy(() -> strict.encode(value))
                    .hasMessageContainingAll("SerializersTest$", "murmur.allowed-types");
            assertThatThrownBy(() -> strict.decode(stored))
                    .hasMessageContainingAll("SerializersTest$", "murmur.allowed-types");
        }
    }

    private record NonEmpty(List<String> items) implements Serializable {
        NonEmpty {
            Objects.checkIndex(0, items.size());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"json", "java"})
    void rejectsValueThatCannotBeReadBack(String name) {
        NonEmpty value = new NonEmpty(new ArrayList<>(List.of("a")));
        value.items().clear();

        assertThatThrownBy(() -> codec(name, LOADER, "*").encode(value))
                .hasMessageContainingAll("NonEmpty", "not read back");
    }
}
