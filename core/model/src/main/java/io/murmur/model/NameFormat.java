package io.murmur.model;

/** Formats keys, fields and members for error messages and logs. */
public final class NameFormat {
    private static final int MAX_SHOWN_BYTES = 200;

    private NameFormat() {}

    /** Quotes the start of a name. Bytes other than printable ASCII are escaped as in {@code redis-cli}. */
    public static String quote(byte[] name) {
        StringBuilder text = new StringBuilder("'");
        for (int i = 0; i < Math.min(name.length, MAX_SHOWN_BYTES); i++) {
            text.append(
                    name[i] >= ' ' && name[i] <= '~' ? String.valueOf((char) name[i]) : "\\x%02x".formatted(name[i]));
        }
        return text + (name.length > MAX_SHOWN_BYTES ? "...'" : "'");
    }

    /** Names a key and its cache. */
    public static String of(Key key) {
        return "key " + quote(key.bytes()) + " of cache '" + key.cache() + "'";
    }

    /** Returns the simple name of a class in lower case with hyphens, such as {@code stale-ring}. */
    public static String hyphenated(Class<?> type) {
        StringBuilder name = new StringBuilder();
        type.getSimpleName()
                .chars()
                .forEach(letter -> name.append(Character.isUpperCase(letter) ? "-" : "")
                        .append((char) Character.toLowerCase(letter)));
        return name.substring(1);
    }
}
