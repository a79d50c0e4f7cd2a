package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRequest;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A command option whose argument is a key, such as {@code STORE destination}.
 *
 * @param names the variants of the option, in upper case
 * @param firstIndex the index at which the command's options start
 * @param others the command's other options in upper case, each with the number of arguments to skip after it
 */
public record KeyOption(Set<String> names, int firstIndex, Map<String, Integer> others) {

    /** Returns the key after the last occurrence of the option, or null if the option is absent. */
    byte @Nullable [] key(CommandRequest request) {
        byte[] key = null;
        for (int index = firstIndex; index + 1 < request.size(); index++) {
            String option = request.truncated(index).toUpperCase(Locale.ROOT);
            if (names.contains(option)) {
                key = request.argument(++index);
            } else {
                index += others.getOrDefault(option, 0);
            }
        }
        return key;
    }
}
