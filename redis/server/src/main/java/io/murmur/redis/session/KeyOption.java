package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRequest;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A command option whose argument is a key, such as {@code STORE destination}.
 *
 * @param others the command's other options in upper case, each with the number of arguments to skip after it
 */
public record KeyOption(String name, Map<String, Integer> others) {

    /** Returns the key after the last occurrence of the option, or null if the option is absent. */
    byte @Nullable [] key(CommandRequest request, int from) {
        byte[] key = null;
        for (int index = from; index + 1 < request.size(); index++) {
            if (request.is(index, name)) {
                key = request.argument(++index);
            } else {
                index += others.getOrDefault(request.truncated(index).toUpperCase(Locale.ROOT), 0);
            }
        }
        return key;
    }
}
