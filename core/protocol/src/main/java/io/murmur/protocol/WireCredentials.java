package io.murmur.protocol;

import io.murmur.protocol.schema.Wire;
import io.murmur.protocol.schema.Wire.Max;

/** The credentials with which a client authenticates. {@code toString} never includes the secret. */
public sealed interface WireCredentials {

    /** Maximum length of a user name, in bytes of UTF-8. */
    int MAX_USER_BYTES = 64;

    /** Maximum length of a password or token, in bytes of UTF-8. */
    int MAX_SECRET_BYTES = 512;

    /** A user name and password. */
    @Wire(1)
    record Password(
            @Max(MAX_USER_BYTES) String user,
            @Max(MAX_SECRET_BYTES) String password) implements WireCredentials {
        @Override
        public String toString() {
            return "Password[user=" + user + "]";
        }
    }

    /** A bearer token, which also identifies the user. */
    @Wire(2)
    record Token(@Max(MAX_SECRET_BYTES) String token) implements WireCredentials {
        @Override
        public String toString() {
            return "Token[]";
        }
    }
}
