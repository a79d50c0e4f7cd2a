package io.murmur.node.inspect;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Key;
import io.murmur.model.PrintableText;
import io.murmur.model.SystemCache;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.lock.Permits;
import io.murmur.security.Permission;
import io.murmur.security.User;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Writes key names into an HTTP response, and hides those that the client may not read. Immutable. */
public final class KeyNames {

    /** Shows all keys: to the holder of the node's token, and to every client if security is off. */
    public static final KeyNames ALL = new KeyNames(null);

    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:\\\\|x(\\p{XDigit}{2}))");
    private static final HexFormat UPPER_HEX = HexFormat.of().withUpperCase();

    private final @Nullable User user;

    private KeyNames(@Nullable User user) {
        this.user = user;
    }

    /** Returns the names that a user may see, or {@link #ALL} for null. */
    public static KeyNames visibleTo(@Nullable User user) {
        return new KeyNames(user);
    }

    /** Returns whether the client may read every key of a cache. An internal cache counts as its parent. */
    public boolean mayRead(String cache) {
        return user == null || user.hasPermission(Permission.READ, Key.baseCache(cache));
    }

    /** Returns whether the client may read an entry, and thus see its name and other text that belongs to it. */
    public boolean mayRead(String cache, byte[] key) {
        byte[] name = cache.equals(Caches.LOCKS) ? Permits.nameOf(key) : key;
        return mayRead(cache)
                || (user != null && !SystemCache.is(cache) && user.hasPermission(Permission.READ, cache, name));
    }

    /** Returns whether the client may read all entries that start with a prefix, and thus see the prefix. */
    public boolean mayReadPrefix(String cache, byte[] prefix) {
        return user == null || user.hasPermissionOnPrefix(Permission.READ, cache, prefix);
    }

    /**
     * Puts {@code cache} into a JSON object. If the client may read the entry, also puts {@code key}, which is {@link
     * PrintableText#name printable}, {@code keyBytes}, and {@code href}, the path of the key's details. Otherwise puts
     * {@code "hidden": true}.
     *
     * @return {@code line}
     */
    public ObjectNode write(ObjectNode line, String cache, byte[] key) {
        write(line, cache, key, mayRead(cache, key));
        return line.has("key") && cache.equals(Key.baseCache(cache)) ? line.put("href", href(cache, key)) : line;
    }

    /** Writes a key of any kind. An internal record has no {@code href}, and needs permission on the whole cache. */
    public ObjectNode write(ObjectNode line, Key key) {
        return key.isEntry()
                ? write(line, key.cache(), key.bytes())
                : write(line, key.cache(), key.bytes(), mayRead(key.cache()));
    }

    private static ObjectNode write(ObjectNode line, String cache, byte[] key, boolean isVisible) {
        line.put("cache", cache);
        return isVisible
                ? line.put("key", PrintableText.name(key)).put("keyBytes", key.length)
                : line.put("hidden", true);
    }

    /** Reverses {@link PrintableText#name} for a name that was not truncated. Any other backslash stands for itself. */
    public static byte[] parse(String text) {
        String oneCharPerByte = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return ESCAPE.matcher(oneCharPerByte)
                .replaceAll(escape -> Matcher.quoteReplacement(
                        escape.group(1) == null ? "\\" : Character.toString(HexFormat.fromHexDigits(escape.group(1)))))
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns the HTTP path of an entry's details. */
    public static String href(String cache, byte[] key) {
        // Browsers remove the path segments "." and "..", even if the dots are encoded. The node decodes the slash.
        boolean isDotSegment = key.length > 0 && key.length <= 2 && key[0] == '.' && key[key.length - 1] == '.';
        StringBuilder path = new StringBuilder("/keys/").append(cache).append(isDotSegment ? "%2F" : "/");
        for (byte b : key) {
            if (b >= 0 && (Character.isLetterOrDigit(b) || "-._~".indexOf(b) >= 0)) {
                path.append((char) b);
            } else {
                path.append('%').append(UPPER_HEX.toHexDigits(b));
            }
        }
        return path.toString();
    }
}
