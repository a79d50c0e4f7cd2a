package io.murmur.client.internal.options;

import io.murmur.client.CredentialsProvider;
import io.murmur.protocol.Credentials;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** Implements {@link io.murmur.client.Credentials}. */
public record DefaultCredentials(Credentials wire) implements io.murmur.client.Credentials {

    public static DefaultCredentials password(String user, String password) {
        Objects.requireNonNull(user, "user");
        Objects.requireNonNull(password, "password");
        return new DefaultCredentials(new Credentials.Password(
                checked("a user name", user, Credentials.MAX_USER_BYTES),
                checked("a password", password, Credentials.MAX_SECRET_BYTES)));
    }

    public static DefaultCredentials token(String token) {
        Objects.requireNonNull(token, "token");
        return new DefaultCredentials(new Credentials.Token(checked("a token", token, Credentials.MAX_SECRET_BYTES)));
    }

    /** Asks a provider for its current credentials. May block. */
    public static Credentials fetch(CredentialsProvider provider) throws Exception {
        return ((DefaultCredentials) Objects.requireNonNull(provider.credentials(), "it returned null")).wire();
    }

    private static String checked(String label, String text, int maxBytes) {
        int length = text.getBytes(StandardCharsets.UTF_8).length;
        if (length < 1 || length > maxBytes) {
            throw new IllegalArgumentException(label + " must have 1 to " + maxBytes + " bytes, but has " + length);
        }
        return text;
    }
}
