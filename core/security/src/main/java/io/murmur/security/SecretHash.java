package io.murmur.security;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The hash of a password or token, as stored in the users file. Passwords use salted PBKDF2 (RFC 8018) to resist
 * offline guessing. Tokens are long and random, so one round of SHA-256 is enough.
 */
public sealed interface SecretHash {

    /** Returns the hash in the format of the users file. */
    String text();

    /** A salted PBKDF2 password hash. */
    record OfPassword(int iterations, byte[] salt, byte[] hash) implements SecretHash {

        private static final String SCHEME = "pbkdf2-sha256";

        /**
         * OWASP's Password Storage Cheat Sheet recommends this count for PBKDF2-HMAC-SHA256. It takes about 1 s on a
         * slow core.
         */
        private static final int ITERATIONS = 600_000;

        private static final int MIN_ITERATIONS = 1_000;
        private static final int MAX_ITERATIONS = 5_000_000;
        private static final int SALT_BYTES = 16;
        private static final int HASH_BYTES = 32;

        /** Hashes a password with a random salt. Deliberately slow. */
        public static OfPassword create(String password) {
            return create(password, ITERATIONS);
        }

        /** Hashes a password with the salt of its predecessor, so that the hashes are equal if the passwords are. */
        public static OfPassword create(String password, byte[] salt) {
            return new OfPassword(ITERATIONS, salt, derive(password, salt, ITERATIONS));
        }

        /**
         * Returns a hash that no known password matches, and that takes as long to check as the slowest of
         * {@code secrets}.
         */
        static OfPassword unmatchable(List<SecretHash> secrets) {
            int iterations = secrets.stream()
                    .filter(OfPassword.class::isInstance)
                    .mapToInt(secret -> ((OfPassword) secret).iterations())
                    .max()
                    .orElse(ITERATIONS);
            return new OfPassword(iterations, new byte[SALT_BYTES], new byte[HASH_BYTES]);
        }

        /** Hashes a password with a random salt and the given number of iterations. */
        public static OfPassword create(String password, int iterations) {
            byte[] salt = new byte[SALT_BYTES];
            new SecureRandom().nextBytes(salt);
            return new OfPassword(iterations, salt, derive(password, salt, iterations));
        }

        /**
         * Parses the output of {@link #text}.
         *
         * @throws IllegalArgumentException if the text is not a valid password hash
         */
        static OfPassword parse(String text) {
            String[] parts = text.split("\\$", -1);
            if (parts.length != 4 || !parts[0].equals(SCHEME) || !parts[1].matches("\\d{1,7}")) {
                throw new IllegalArgumentException(
                        "password must be " + SCHEME + "$iterations$salt$hash, as './murmur user entry' prints it");
            }
            int iterations = Integer.parseInt(parts[1]);
            if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
                throw new IllegalArgumentException(
                        "iterations must be from " + MIN_ITERATIONS + " to " + MAX_ITERATIONS);
            }
            byte[] salt = base64(parts[2]);
            byte[] hash = base64(parts[3]);
            if (salt.length < SALT_BYTES || hash.length != HASH_BYTES) {
                throw new IllegalArgumentException("the salt must have at least " + SALT_BYTES + " bytes and the hash "
                        + HASH_BYTES + ", in Base64");
            }
            return new OfPassword(iterations, salt, hash);
        }

        private static byte[] derive(String password, byte[] salt, int iterations) {
            try {
                return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                        .generateSecret(
                                new PBEKeySpec(password.toCharArray(), salt, iterations, HASH_BYTES * Byte.SIZE))
                        .getEncoded();
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("this JDK cannot compute PBKDF2 with HMAC-SHA256", e);
            }
        }

        private static byte[] base64(String text) {
            return Base64.getDecoder().decode(text);
        }

        /** Returns whether the password matches this hash. Deliberately slow. */
        boolean matches(String password) {
            return MessageDigest.isEqual(hash, derive(password, salt, iterations));
        }

        @Override
        public String text() {
            Base64.Encoder base64 = Base64.getEncoder();
            return SCHEME + "$" + iterations + "$" + base64.encodeToString(salt) + "$" + base64.encodeToString(hash);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof OfPassword that
                    && iterations == that.iterations
                    && Arrays.equals(salt, that.salt)
                    && Arrays.equals(hash, that.hash);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(hash);
        }

        @Override
        public String toString() {
            return SCHEME;
        }
    }

    /**
     * The SHA-256 hash of a token.
     *
     * @param hex 64 hexadecimal digits
     */
    record OfToken(String hex) implements SecretHash {

        private static final String SCHEME = "sha256";
        private static final int TOKEN_BYTES = 32;

        public static OfToken of(String token) {
            try {
                byte[] hash = MessageDigest.getInstance("SHA-256").digest(token.getBytes(StandardCharsets.UTF_8));
                return new OfToken(HexFormat.of().formatHex(hash));
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("this JDK does not support SHA-256", e);
            }
        }

        /** Generates a cryptographically random token. */
        public static String newToken() {
            byte[] token = new byte[TOKEN_BYTES];
            new SecureRandom().nextBytes(token);
            return Base64.getUrlEncoder().withoutPadding().encodeToString(token);
        }

        /**
         * Parses the output of {@link #text}.
         *
         * @throws IllegalArgumentException if the text is not a valid token hash
         */
        static OfToken parse(String text) {
            if (!text.matches("sha256\\$[0-9a-f]{64}")) {
                throw new IllegalArgumentException(
                        "token must be " + SCHEME + "$ and 64 hexadecimal digits, as './murmur user entry' prints it");
            }
            return new OfToken(text.substring(SCHEME.length() + 1));
        }

        @Override
        public String text() {
            return SCHEME + "$" + hex;
        }

        @Override
        public String toString() {
            return SCHEME;
        }
    }
}
