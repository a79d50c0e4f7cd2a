package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRequest;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Option of a command that names a key with the word behind it, as {@code STORE target} does.
 *
 * @param others options that may stand before it, in capital letters, and how many words belong to each: those are no options themselves
 */
public record KeyOption(String name, Map<String, Integer> others) {

    /** Returns the key that is named, by the last one when the option is there more than once; null when it is not. */
    byte @Nullable [] key(CommandRequest request, int from) {
        byte[] key = null;
        for (int place = from; place + 1 < request.size(); place++) {
            if (request.is(place, name)) {
                key = request.word(++place);
            } else {
                place += others.getOrDefault(request.clipped(place).toUpperCase(Locale.ROOT), 0);
            }
        }
        return key;
    }
}
