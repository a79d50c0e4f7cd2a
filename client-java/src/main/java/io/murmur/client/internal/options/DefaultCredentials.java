package io.murmur.client.internal.options;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.client.Credentials;
import io.murmur.client.CredentialsProvider;
import io.murmur.protocol.WireCredentials;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** Implements {@link Credentials}. */
public record DefaultCredentials(WireCredentials wire) implements Credentials {

    public static DefaultCredentials password(String user, String password) {
        Objects.requireNonNull(user, "user");
        Objects.requireNonNull(password, "password");
        return new DefaultCredentials(new WireCredentials.Password(
                checked("a user name", user, WireCredentials.MAX_USER_BYTES),
                checked("a password", password, WireCredentials.MAX_SECRET_BYTES)));
    }

    public static DefaultCredentials token(String token) {
        Objects.requireNonNull(token, "token");
        return new DefaultCredentials(
                new WireCredentials.Token(checked("a token", token, WireCredentials.MAX_SECRET_BYTES)));
    }

    /** Asks a provider for its current credentials. May block. */
    public static WireCredentials fetch(CredentialsProvider provider) throws Exception {
        return ((DefaultCredentials) Objects.requireNonNull(provider.credentials(), "it returned null")).wire();
    }

    private static String checked(String label, String text, int maxBytes) {
        int length = text.getBytes(StandardCharsets.UTF_8).length;
        checkArgument(
                length >= 1 && length <= maxBytes, "%s must have 1 to %s bytes, but has %s", label, maxBytes, length);
        return text;
    }
}
