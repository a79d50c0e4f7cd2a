package io.murmur.protocol.feed;

import io.murmur.model.Key;
import java.util.Base64;

/**
 * A key for which write-behind failed, and which is retried separately from other keys.
 *
 * @param attempts the number of failed attempts
 * @param dueMillis the time of the next attempt, in milliseconds since the Unix epoch
 * @param lastError the last error, truncated to one line of 300 characters
 */
public record WriteBehindRetry(Key key, int attempts, long dueMillis, String lastError) {

    private static final int MAX_ERROR_LENGTH = 300;

    public WriteBehindRetry {
        lastError = lastError
                .substring(0, Math.min(MAX_ERROR_LENGTH, lastError.length()))
                .replaceAll("\\p{Cntrl}", " ");
    }

    String line() {
        return Base64.getEncoder().encodeToString(key.bytes()) + " " + attempts + " " + dueMillis + " " + lastError;
    }

    static WriteBehindRetry parse(String cache, String line) {
        String[] words = line.split(" ", 4);
        return new WriteBehindRetry(
                new Key(cache, Base64.getDecoder().decode(words[0])),
                Integer.parseInt(words[1]),
                Long.parseLong(words[2]),
                words[3]);
    }
}
