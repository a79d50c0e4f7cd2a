package io.murmur.client;

import io.murmur.client.internal.options.DefaultCredentials;

/**
 * A user name and password, or a token. Immutable and thread-safe; {@code toString} omits the secret. Applications must
 * not implement this interface.
 */
public interface Credentials {

    /**
     * Returns the credentials of a user with a password.
     *
     * @param user 1 to 64 bytes in UTF-8
     * @param password 1 to 512 bytes in UTF-8
     * @throws IllegalArgumentException if a length is out of range
     */
    static Credentials password(String user, String password) {
        return DefaultCredentials.password(user, password);
    }

    /**
     * Returns credentials that consist of a token.
     *
     * @param token 1 to 512 bytes in UTF-8
     * @throws IllegalArgumentException if the length is out of range
     */
    static Credentials token(String token) {
        return DefaultCredentials.token(token);
    }
}
