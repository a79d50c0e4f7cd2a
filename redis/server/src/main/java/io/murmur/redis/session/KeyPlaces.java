package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Places of the keys among a command's words, as Redis tells it: from the first to the last in steps; and, for commands that say how many keys follow,
 * where they say so.
 *
 * @param first 0 when there are none; 1 is the word behind the name
 * @param last below 0 counted from the end: -1 is the last word
 * @param step at least 1 where there are keys
 * @param count the place of a number, behind which so many more keys stand in steps; 0 for none
 * @param option an option that names one more key, behind the first ones; null for none
 * @param patterns options whose next word, if it has a star, stands for other keys, which only the command itself can find out
 */
public record KeyPlaces(
        int first, int last, int step, int count, @Nullable KeyOption option, List<String> patterns) {

    public static final KeyPlaces NONE = new KeyPlaces(0, 0, 0);
    public static final KeyPlaces ONE = new KeyPlaces(1, 1, 1);
    public static final KeyPlaces TWO = new KeyPlaces(1, 2, 1);
    /** All behind the name. */
    public static final KeyPlaces ALL = new KeyPlaces(1, -1, 1);
    /** Keys and values in turn. */
    public static final KeyPlaces PAIRS = new KeyPlaces(1, -1, 2);
    /** The first word behind a subcommand. */
    public static final KeyPlaces OF_SUBCOMMAND = new KeyPlaces(2, 2, 1);

    public KeyPlaces(int first, int last, int step) {
        this(first, last, step, 0);
    }

    public KeyPlaces(int first, int last, int step, int count) {
        this(first, last, step, count, null, List.of());
    }

    /** As many keys as the number at this place says, right behind it. */
    public static KeyPlaces counted(int count) {
        return new KeyPlaces(0, 0, 1, count);
    }

    /** Returns these and the key that an option names. */
    public KeyPlaces with(KeyOption named) {
        return new KeyPlaces(first, last, step, count, named, patterns);
    }

    /** Returns these, of a command with patterns behind these options. */
    public KeyPlaces withPatterns(String... options) {
        return new KeyPlaces(first, last, step, count, option, List.of(options));
    }

    /** Returns whether these are all keys that the command works on. */
    public boolean areAll() {
        return patterns.isEmpty();
    }

    /** Returns the keys of a request, and its patterns, which begin as the keys do that they stand for. */
    public List<byte[]> withPatterns(List<byte[]> keys, CommandRequest request) {
        if (areAll()) {
            return keys;
        }
        List<byte[]> all = new ArrayList<>(keys);
        for (int place = last + 1; place + 1 < request.size(); place++) {
            int at = place;
            if (patterns.stream().anyMatch(option -> request.is(at, option))
                    && request.clipped(place + 1).contains("*")) {
                all.add(request.word(place + 1));
            }
        }
        return all;
    }

    /** Returns whether there may be any. */
    public boolean areAny() {
        return first != 0 || count != 0;
    }

    /** The keys of a request that has as many words as its command needs. */
    public List<byte[]> of(CommandRequest request) {
        if (!areAny()) {
            return List.of();
        }
        if (first == last && count == 0 && option == null && first < request.size()) {
            return List.of(request.word(first));
        }
        List<byte[]> keys = new ArrayList<>();
        if (first != 0) {
            int end = last < 0 ? request.size() + last : Math.min(last, request.size() - 1);
            for (int place = first; place <= end; place += step) {
                keys.add(request.word(place));
            }
        }
        if (count != 0) {
            long number = number(request);
            for (int place = count + 1;
                    keys.size() < number + (first == 0 ? 0 : 1) && place < request.size();
                    place += step) {
                keys.add(request.word(place));
            }
        }
        byte[] named = option == null ? null : option.key(request, last + 1);
        if (named != null) {
            keys.add(named);
        }
        return keys;
    }

    /** What is no number is refused by the command itself. */
    private long number(CommandRequest request) {
        try {
            return request.integer(count);
        } catch (CommandRefusal e) {
            return 0;
        }
    }
}
