package io.murmur.engine.survey;

import io.murmur.model.Key;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Sums the sizes of keys by prefix, in bounded memory. When the table is full, the smaller half is discarded. A scan
 * reads keys in the order of their hashes, so large prefixes appear early and keep exact sums. Not thread-safe.
 *
 * <p>A key has up to three prefixes, each of which ends with a separator. A later segment that contains a digit is
 * taken for an id, so {@code shop:cart:42:items} has the prefixes {@code shop:} and {@code shop:cart:}.
 */
final class PrefixCounts {

    static final int MAX_SIZE = 2048;

    private static final int MAX_DEPTH = 3;
    private static final int MAX_PREFIX_BYTES = 96;

    private final Map<Name, Sum> sums = new HashMap<>();

    /** A prefix in one cache. It is comparable, so that colliding hash codes cannot slow down the map. */
    private record Name(String cache, String text) implements Comparable<Name> {

        @Override
        public int compareTo(Name other) {
            int order = cache.compareTo(other.cache);
            return order != 0 ? order : text.compareTo(other.text);
        }
    }

    private static final class Sum {
        private long keys;
        private long bytes;
    }

    void add(Key key, long bytes) {
        byte[] name = key.bytes();
        int depth = 0;
        for (int index = 0; index < Math.min(name.length, MAX_PREFIX_BYTES) && depth < MAX_DEPTH; index++) {
            byte next = name[index];
            if (depth > 0 && next >= '0' && next <= '9') {
                break;
            }
            if (isSeparator(next) && (index + 1 == name.length || !isSeparator(name[index + 1]))) {
                depth++;
                Sum sum = sums.computeIfAbsent(
                        new Name(key.cache(), new String(name, 0, index + 1, StandardCharsets.ISO_8859_1)),
                        ignored -> new Sum());
                sum.keys++;
                sum.bytes += bytes;
            }
        }
        if (sums.size() > MAX_SIZE) {
            sums.entrySet().stream()
                    .sorted(Comparator.comparingLong(entry -> entry.getValue().bytes))
                    .limit(MAX_SIZE / 2)
                    .map(Map.Entry::getKey)
                    .toList()
                    .forEach(sums::remove);
        }
    }

    private static boolean isSeparator(byte character) {
        return character == ':' || character == '/' || character == '|' || character == '#';
    }

    /** Returns the prefixes in any order. */
    List<SpaceSummary.Prefix> prefixes() {
        List<SpaceSummary.Prefix> all = new ArrayList<>();
        sums.forEach((name, sum) -> all.add(new SpaceSummary.Prefix(name.cache, name.text, sum.keys, sum.bytes)));
        return all;
    }
}
