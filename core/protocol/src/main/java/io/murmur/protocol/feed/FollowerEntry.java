package io.murmur.protocol.feed;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.ReservedKey;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Entry in which followers of a cache keep something, as lines of text under a {@link ReservedKey}. An absent entry has no lines.
 *
 * @param <T> what the lines say
 */
public record FollowerEntry<T>(Key key, Function<List<String>, T> fromLines, Function<T, List<String>> toLines) {

    private static final String GROUP = "follower group";
    private static final String SET_ASIDE = "set aside";

    /** Returns whether a key is that of such an entry. */
    public static boolean isKey(Key key) {
        return ReservedKey.is(key)
                && (ReservedKey.name(key).startsWith(GROUP)
                        || ReservedKey.name(key).equals(SET_ASIDE));
    }

    /** Returns the entry with the names of a cache's groups. */
    public static FollowerEntry<List<String>> groups(String cache) {
        return new FollowerEntry<>(key(cache, GROUP + "s"), lines -> lines, names -> names);
    }

    /**
     * Returns the entry of a group.
     *
     * @throws IllegalArgumentException when no group can have this name
     */
    public static FollowerEntry<FollowerGroup> group(String cache, String name) {
        if (!CacheSettings.isValidName(name)) {
            throw new IllegalArgumentException("a group's name is 1 to 64 of a-z A-Z 0-9 . _ - but was '" + name + "'");
        }
        return new FollowerEntry<>(key(cache, GROUP + " " + name), FollowerGroup::parse, FollowerGroup::lines);
    }

    /** Returns the entry with the keys that could not be written behind. */
    public static FollowerEntry<List<SetAsideKey>> setAside(String cache) {
        return new FollowerEntry<>(
                key(cache, SET_ASIDE),
                lines -> lines.stream()
                        .map(line -> SetAsideKey.parse(cache, line))
                        .toList(),
                keys -> keys.stream().map(SetAsideKey::line).toList());
    }

    private static Key key(String cache, String name) {
        return ReservedKey.of(cache, Key.of(cache, name).slot(), name);
    }

    /** Returns what a value of this entry says, or its absence. */
    public T decode(byte @Nullable [] value) {
        return fromLines.apply(
                value == null
                        ? List.of()
                        : new String(value, StandardCharsets.UTF_8).lines().toList());
    }

    /** Returns the value that says this. */
    public byte[] encode(T content) {
        return String.join("\n", toLines.apply(content)).getBytes(StandardCharsets.UTF_8);
    }
}
