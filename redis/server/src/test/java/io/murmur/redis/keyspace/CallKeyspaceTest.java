package io.murmur.redis.keyspace;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.security.SecretHash;
import io.murmur.security.User;
import io.murmur.security.Users;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CallKeyspaceTest {

    @ParameterizedTest
    @CsvSource({
        "~a:* ~b:*, a:1*x, a:1*x",
        "~a:* ~b:*, a*,",
        "~a:* ~b:*, a:*, a:*",
        "~a:* ~b:*, ?:*,",
        "~a:* %W~w:*, w:1*, a:*",
        "~a:*, *, a:*",
        "~t?:*, t1:x*, t1:x*",
        "~a:, a:*, a:",
        "~*:a, h:a*, *:a"
    })
    void replicasReceiveNoPatternOfTheClientThatMayMatchHiddenKeys(
            String rules, String pattern, @Nullable String expected) {
        User user = Users.user("shop", SecretHash.OfToken.of("token"), Map.of("*", List.of(rules.split(" "))), null);

        assertThat(CallKeyspace.patternForReplicas(user, "default", pattern.getBytes(UTF_8)))
                .isEqualTo(expected == null ? null : expected.getBytes(UTF_8));
    }
}
