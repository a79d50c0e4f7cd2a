package io.murmur.protocol.feed;

import static io.murmur.model.Checks.checkArgument;

import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Describes a cache entry in which change-feed consumers store their state, as lines of text under a key of
 * {@link KeyKind#CONSUMER_STATE}. An absent entry has no lines.
 *
 * @param <T> the type of the decoded state
 */
public record ConsumerStateEntry<T>(Key key, Function<List<String>, T> fromLines, Function<T, List<String>> toLines) {

    /** The name of the consumer group that write-behind uses. */
    public static final String WRITE_BEHIND_GROUP = "write-behind";

    private static final String GROUP = "follower group";
    private static final String SET_ASIDE = "set aside";

    /** Returns the entry that lists a cache's consumer groups. */
    public static ConsumerStateEntry<List<String>> groups(String cache) {
        return new ConsumerStateEntry<>(key(cache, GROUP + "s"), lines -> lines, names -> names);
    }

    /**
     * Returns the entry that stores a consumer group's state.
     *
     * @throws IllegalArgumentException if the group name is invalid
     */
    public static ConsumerStateEntry<ConsumerGroupState> group(String cache, String name) {
        checkArgument(
                isValidGroupName(name),
                "group name must be 1 to 64 characters from a-z A-Z 0-9 . _ - : but was '%s'",
                name);
        return new ConsumerStateEntry<>(
                key(cache, GROUP + " " + name), ConsumerGroupState::parse, ConsumerGroupState::lines);
    }

    /** Returns whether a name is valid. Unlike a cache name, it may contain colons, so that key rules can match it. */
    public static boolean isValidGroupName(String name) {
        return CacheSettings.isValidName(name.replace(':', '-'));
    }

    /** Returns the name of the consumer group whose state has this key, or null for any other key. */
    public static @Nullable String groupOf(Key key) {
        String text = key.kind() == KeyKind.CONSUMER_STATE ? new String(key.bytes(), StandardCharsets.UTF_8) : "";
        return text.startsWith(GROUP + " ") ? text.substring(GROUP.length() + 1) : null;
    }

    /** Returns the entry that lists the keys for which write-behind failed. */
    public static ConsumerStateEntry<List<WriteBehindRetry>> setAside(String cache) {
        return new ConsumerStateEntry<>(
                key(cache, SET_ASIDE),
                lines -> lines.stream()
                        .map(line -> WriteBehindRetry.parse(cache, line))
                        .toList(),
                keys -> keys.stream().map(WriteBehindRetry::line).toList());
    }

    private static Key key(String cache, String name) {
        return Key.of(cache, KeyKind.CONSUMER_STATE, name);
    }

    /** Decodes the entry's value, which is null if the entry is absent. */
    public T decode(byte @Nullable [] value) {
        return fromLines.apply(
                value == null
                        ? List.of()
                        : new String(value, StandardCharsets.UTF_8).lines().toList());
    }

    /** Encodes state as the entry's value. */
    public byte[] encode(T content) {
        return String.join("\n", toLines.apply(content)).getBytes(StandardCharsets.UTF_8);
    }
}
