package io.murmur.spring.session;

import io.murmur.client.Codec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;

/**
 * The attributes that one request has read or set. It decodes them on first use, and computes the changes to store. Not
 * thread-safe.
 *
 * <p>A value that this version of the application cannot decode may belong to another version that is still running.
 * Setting the attribute does not replace it. The new value is stored beside it under a numbered key, and each version
 * uses the first value that it can decode. Removing an attribute removes all its values, because that may be a logout.
 */
final class SessionAttributes {

    private static final Logger LOG = LoggerFactory.getLogger(SessionAttributes.class);

    private static final Pattern NUMBERED_KEY =
            Pattern.compile(Pattern.quote(StoredSession.RESERVED_PREFIX) + "\\d+:(.*)", Pattern.DOTALL);

    /** The names of the index by user, which differ for servlets and WebFlux. Each is also an attribute's name. */
    static final List<String> USER_INDEX_NAMES = List.of(
            FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME,
            ReactiveFindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME);

    /** Setting one of these attributes replaces it for all versions, and keeps no field of the previous user. */
    private static final List<String> LOGIN_NAMES = Stream.concat(
                    USER_INDEX_NAMES.stream(), Stream.of("SPRING_SECURITY_CONTEXT"))
            .toList();

    private record Decoded(String key, byte[] bytes, Object value) {}

    private final Codec<Object> codec;

    /** The attributes that were read or set. A removed or unreadable attribute is empty. */
    private final Map<String, Optional<Object>> values = new HashMap<>();

    private final Set<String> assignedNames = new HashSet<>();

    /** Nothing that is stored for these attributes is kept, even if they have been set again. */
    private final Set<String> removedNames = new HashSet<>();

    SessionAttributes(Codec<Object> codec) {
        this.codec = codec;
    }

    Optional<Object> get(String name, Map<String, byte[]> stored) {
        return values.computeIfAbsent(name, absent -> {
            List<Throwable> failures = new ArrayList<>();
            Optional<Object> value =
                    decode(name, stored, failures::add).findFirst().map(Decoded::value);
            if (value.isEmpty() && !failures.isEmpty()) {
                LOG.warn("cannot decode the session attribute '{}', so it is treated as absent: {}", name, failures);
            }
            return value;
        });
    }

    void set(String name, @Nullable Object value) {
        if (Objects.requireNonNull(name, "name").startsWith(StoredSession.RESERVED_PREFIX)) {
            throw new IllegalArgumentException("the session attribute '" + name
                    + "' needs another name, because the prefix " + StoredSession.RESERVED_PREFIX + " is reserved");
        }
        values.put(name, Optional.ofNullable(value));
        assignedNames.add(name);
        if (value == null) {
            removedNames.add(name);
        }
    }

    Set<String> names(Map<String, byte[]> stored) {
        return Stream.concat(stored.keySet().stream().map(SessionAttributes::nameOf), assignedNames.stream())
                .filter(name -> get(name, stored).isPresent())
                .collect(Collectors.toCollection(HashSet::new));
    }

    boolean hasUnreadableLogin(Map<String, byte[]> stored) {
        return LOGIN_NAMES.stream()
                .anyMatch(name -> stored.containsKey(name) && get(name, stored).isEmpty());
    }

    /** Returns the keys of {@code stored} that have to change, each with its new bytes, or empty to remove it. */
    Map<String, Optional<byte[]>> changes(Map<String, byte[]> stored) {
        Map<String, Optional<byte[]>> changes = new HashMap<>();
        for (String name : assignedNames) {
            if (removedNames.contains(name)) {
                keysOf(name, stored).forEach(key -> changes.put(key, Optional.empty()));
            }
            get(name, stored).ifPresent(value -> addAssignment(name, value, stored, changes));
        }
        changes.entrySet()
                .removeIf(change -> Arrays.equals(change.getValue().orElse(null), stored.get(change.getKey())));
        return changes;
    }

    private void addAssignment(
            String name, Object value, Map<String, byte[]> stored, Map<String, Optional<byte[]>> changes) {
        byte[] bytes = codec.encode(value);
        // Spring sets session-scoped beans again after every request that uses them, usually to the same bytes.
        if (removedNames.contains(name) || Arrays.equals(bytes, stored.get(name))) {
            changes.put(name, Optional.of(bytes));
            return;
        }
        boolean isLogin = LOGIN_NAMES.contains(name);
        Decoded previous = decode(name, stored, failure -> {}).findFirst().orElse(null);
        if (previous == null) {
            changes.put(isLogin ? name : unusedKey(name, stored), Optional.of(bytes));
            return;
        }
        // Another version may have written the stored bytes, so compare with this version's encoding of them.
        byte[] known = codec.encode(previous.value());
        if (!Arrays.equals(bytes, known)) {
            boolean needsMerge = !isLogin && !Arrays.equals(known, previous.bytes());
            changes.put(
                    previous.key(), Optional.of(needsMerge ? codec.encodeReplacement(value, previous.bytes()) : bytes));
        }
    }

    /** Lazily decodes the stored values of an attribute, and skips those that it cannot decode. */
    private Stream<Decoded> decode(String name, Map<String, byte[]> stored, Consumer<Throwable> onFailure) {
        return keysOf(name, stored).flatMap(key -> {
            byte[] bytes = Objects.requireNonNull(stored.get(key));
            try {
                return Stream.of(new Decoded(key, bytes, Objects.requireNonNull(codec.decode(bytes))));
            } catch (RuntimeException | LinkageError e) {
                onFailure.accept(e);
                return Stream.empty();
            }
        });
    }

    private static Stream<String> keysOf(String name, Map<String, byte[]> stored) {
        if (name.startsWith(StoredSession.RESERVED_PREFIX)) {
            return Stream.empty();
        }
        Stream<String> numbered = stored.keySet().stream()
                .filter(key -> key.startsWith(StoredSession.RESERVED_PREFIX)
                        && nameOf(key).equals(name))
                .sorted();
        return Stream.concat(Stream.of(name).filter(stored::containsKey), numbered);
    }

    private static String nameOf(String key) {
        Matcher numbered = NUMBERED_KEY.matcher(key);
        return numbered.matches() ? numbered.group(1) : key;
    }

    private static String unusedKey(String name, Map<String, byte[]> stored) {
        String key = name;
        for (int number = 1; stored.containsKey(key); number++) {
            key = StoredSession.RESERVED_PREFIX + number + ":" + name;
        }
        return key;
    }
}
