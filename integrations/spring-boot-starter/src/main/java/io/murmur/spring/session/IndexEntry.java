package io.murmur.spring.session;

import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A member of one of the sets in the {@link SessionIndex}. No two entries are equal, so removing one cannot undo a
 * concurrent request's addition for the same session.
 *
 * @param user the result of {@link SessionIndex#hash}
 * @param expiresAtMillis when the set expires, or {@link Long#MAX_VALUE} if it never does
 * @param nonce a random number
 */
record IndexEntry(String user, long expiresAtMillis, long addedAtMillis, int nonce, String sessionId) {

    private static final Pattern FORMAT = Pattern.compile("([\\w-]+) (\\d+) (\\d+) (-?\\d+) (.*)", Pattern.DOTALL);

    byte[] encode() {
        return (user + " " + expiresAtMillis + " " + addedAtMillis + " " + nonce + " " + sessionId)
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Decodes an entry. Returns empty if the bytes are malformed. */
    static Optional<IndexEntry> decode(byte[] bytes) {
        Matcher parts = FORMAT.matcher(new String(bytes, StandardCharsets.UTF_8));
        try {
            return parts.matches()
                    ? Optional.of(new IndexEntry(
                            parts.group(1),
                            Long.parseLong(parts.group(2)),
                            Long.parseLong(parts.group(3)),
                            Integer.parseInt(parts.group(4)),
                            parts.group(5)))
                    : Optional.empty();
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    /** Returns whether a session refers to this entry, or to another one for the same user and id. */
    boolean isNeededBy(Optional<StoredSession> session) {
        return session.flatMap(StoredSession::indexEntry)
                .filter(entry -> entry.user().equals(user) && entry.sessionId().equals(sessionId))
                .isPresent();
    }
}
