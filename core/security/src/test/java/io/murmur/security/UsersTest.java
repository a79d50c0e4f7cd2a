package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsersTest {

    private static final String PASSWORD =
            SecretHash.OfPassword.create("secret", 1000).text();
    private static final String TOKEN = SecretHash.OfToken.of("token").text();

    @TempDir
    private Path folder = Path.of(".");

    private Users users(String text) throws IOException {
        return Users.read(Files.writeString(folder.resolve("users.yaml"), text));
    }

    private static User named(Users users, String name) {
        return Objects.requireNonNull(users.named(name));
    }

    @Test
    void grantsPermissionsPerCacheAndByWildcard() throws IOException {
        Users users = users("- { name: alice, password: " + PASSWORD
                + ", rights: { '*': [read], orders: [write], sessions: [admin] } }\n"
                + "- { name: bob, token: " + TOKEN + ", rights: { orders: [write] } }\n");
        User alice = named(users, "alice");
        User bob = named(users, "bob");

        assertThat(alice.hasPermission(Permission.READ, "any")).isTrue();
        assertThat(alice.hasPermission(Permission.WRITE, "any")).isFalse();
        assertThat(alice.hasPermission(Permission.READ, "orders")).isTrue();
        assertThat(alice.hasPermission(Permission.WRITE, "orders")).isTrue();
        assertThat(alice.hasPermission(Permission.WRITE, "sessions")).isTrue();
        assertThat(alice.hasPermission(Permission.ADMIN, "sessions")).isTrue();
        assertThat(alice.hasPermission(Permission.ADMIN, "orders")).isFalse();
        assertThat(bob.hasPermission(Permission.WRITE, "orders")).isTrue();
        assertThat(bob.hasPermission(Permission.READ, "orders")).isFalse();
        assertThat(bob.hasPermission(Permission.READ, "default")).isFalse();
        assertThat(users.ofToken("token")).isEqualTo(bob);
        assertThat(users.ofToken("other")).isNull();
    }

    @Test
    void roundTripsPasswordHash() {
        SecretHash.OfPassword created = SecretHash.OfPassword.create("sécret", 1000);
        SecretHash.OfPassword read = SecretHash.OfPassword.parse(created.text());

        assertThat(read).isEqualTo(created);
        assertThat(read.matches("sécret")).isTrue();
        assertThat(read.matches("secret")).isFalse();
        assertThat(SecretHash.OfPassword.create("sécret", 1000)).as("salted").isNotEqualTo(created);
        assertThat(created.toString()).doesNotContain("$");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''                                                          | must be a list of users",
                "name: alice                                                 | must be a list of users",
                "- { password: <P>, rights: {} }                               | every user needs a name",
                "- { name: a, rights: {} }                                   | user 'a': either a password or a token",
                "- { name: a, password: <P>, token: <T>, rights:"
                        + " {} }            | user 'a': either a password or a token",
                "- { name: a, password: plain, rights: {} }                  | pbkdf2-sha256$iterations$salt$hash",
                "- { name: a, password: pbkdf2-sha256$1$AA==$AA==, rights: {} } | iterations must be from 1000",
                "- { name: a, token: sha256$12, rights: {} }                 | 64 hexadecimal digits",
                "- { name: a, password: <P> }                                  | user 'a': 'rights' is required",
                "- { name: a, password: <P>, rights: { o: read } }             | the rights on 'o' must be a list",
                "- { name: a, password: <P>, rights: { o: [reed] } }  | 'reed' is not one of read, write, monitor, admin",
                "- { name: a, password: <P>, rights: { 'no no': [read] } }     | invalid cache name 'no no'",
                "- { name: a, pasword: P, rights: {} }                       | 'pasword' is not one of",
                "- { name: a, token: <T>, rights: {} } - oops                  | not valid YAML",
            })
    void explainsInvalidUsersFile(String text, String expectedMessage) {
        assertThatThrownBy(() -> users(text.replace("<P>", PASSWORD).replace("<T>", TOKEN)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("users.yaml")
                .hasMessageContaining(expectedMessage)
                .hasMessageNotContaining("\n");
    }

    @Test
    void rejectsDuplicateNameOrToken() {
        String entry = "- { name: a, token: " + TOKEN + ", rights: {} }\n";

        assertThatThrownBy(() -> users(entry + entry)).hasMessageContaining("user 'a' is defined twice");
        assertThatThrownBy(() -> users(entry + entry.replace("name: a", "name: b")))
                .hasMessageContaining("same token as another user");
    }

    @Test
    void reportsMissingFile() {
        assertThatThrownBy(() -> Users.read(folder.resolve("none.yaml")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("none.yaml")
                .hasMessageContaining("no such file");
    }
}
