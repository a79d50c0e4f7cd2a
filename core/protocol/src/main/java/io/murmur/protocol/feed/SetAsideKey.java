package io.murmur.protocol.feed;

import io.murmur.model.Key;
import java.util.Base64;

/**
 * Key that could not be written behind, and is tried again apart from the others.
 *
 * @param tries how often that has failed
 * @param dueMillis when it is tried next, in milliseconds since the Unix epoch
 * @param why the last failure; cut to one line of 300 characters
 */
public record SetAsideKey(Key key, int tries, long dueMillis, String why) {

    private static final int MAX_WHY = 300;

    public SetAsideKey {
        why = why.substring(0, Math.min(MAX_WHY, why.length())).replaceAll("\\p{Cntrl}", " ");
    }

    String line() {
        return Base64.getEncoder().encodeToString(key.bytes()) + " " + tries + " " + dueMillis + " " + why;
    }

    static SetAsideKey parse(String cache, String line) {
        String[] words = line.split(" ", 4);
        return new SetAsideKey(
                new Key(cache, Base64.getDecoder().decode(words[0])),
                Integer.parseInt(words[1]),
                Long.parseLong(words[2]),
                words[3]);
    }
}
