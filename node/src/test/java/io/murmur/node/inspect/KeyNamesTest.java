package io.murmur.node.inspect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.PrintableText;
import io.murmur.security.ChannelRules;
import io.murmur.security.KeyRule;
import io.murmur.security.KeyRules;
import io.murmur.security.Permission;
import io.murmur.security.SecretHash;
import io.murmur.security.User;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyNamesTest {

    private static ObjectNode write(KeyNames names, Key key) {
        return names.write(JsonNodeFactory.instance.objectNode(), key);
    }

    @Test
    void escapesControlCharactersAndInvalidBytes() {
        assertThat(PrintableText.name("grüße 😀".getBytes(UTF_8))).isEqualTo("grüße 😀");
        assertThat(PrintableText.name("\033[2J\n\\x".getBytes(UTF_8))).isEqualTo("\\x1b[2J\\x0a\\\\x");
        assertThat(PrintableText.name(Character.toString(0x202E).getBytes(UTF_8)))
                .isEqualTo("\\xe2\\x80\\xae");
        assertThat(PrintableText.name(new byte[] {'a', (byte) 0xFF, 'b', (byte) 0xC3}))
                .isEqualTo("a\\xffb\\xc3");
    }

    @Test
    void parsesWhatItPrints() {
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            byte[] key = new byte[random.nextInt(100)];
            random.nextBytes(key);

            assertThat(KeyNames.parse(PrintableText.name(key))).isEqualTo(key);
        }
        assertThat(KeyNames.parse("App\\User\\x4")).asString(UTF_8).isEqualTo("App\\User\\x4");
    }

    @Test
    void truncatesALongNameButNotItsLink() {
        ObjectNode line = write(KeyNames.ALL, Key.of("orders", "k".repeat(600)));

        assertThat(line.path("key").asText()).isEqualTo("k".repeat(512) + "…");
        assertThat(line.path("href").asText()).isEqualTo("/keys/orders/" + "k".repeat(600));
    }

    @Test
    void showsAPrefixOnlyIfAllItsKeysAreReadable() {
        List<KeyRule> rules = Stream.of("shop:*", "*:", "?????")
                .map(pattern -> new KeyRule(pattern, Set.of(Permission.READ)))
                .toList();
        KeyNames names = KeyNames.visibleTo(new User(
                "olga",
                SecretHash.OfToken.of("token"),
                null,
                Map.of(),
                new KeyRules(Map.of("orders", rules)),
                ChannelRules.ALL));

        assertThat(names.mayReadPrefix("orders", "shop:cart:".getBytes(UTF_8))).isTrue();
        assertThat(names.mayReadPrefix("orders", "acme:".getBytes(UTF_8))).isFalse();
        assertThat(names.mayReadPrefix("sessions", "shop:".getBytes(UTF_8))).isFalse();
    }

    @Test
    void showsOnlyTheNamesOfReadableCaches() {
        KeyNames names = KeyNames.visibleTo(new User(
                "olga",
                SecretHash.OfToken.of("token"),
                Map.of("*", Set.of(Permission.MONITOR, Permission.WRITE), "orders", Set.of(Permission.READ))));

        assertThat(write(names, Key.of("sessions", "a b"))).hasToString("{\"cache\":\"sessions\",\"hidden\":true}");
        assertThat(write(names, Key.of("sessions", KeyKind.TAG, "a b")).has("key"))
                .isFalse();
        assertThat(write(names, Key.of("orders", "a b")).path("href").asText()).isEqualTo("/keys/orders/a%20b");
        assertThat(write(names, Key.of("orders", KeyKind.TAG, "a b")).fieldNames())
                .toIterable()
                .containsExactly("cache", "key", "keyBytes");
    }
}
