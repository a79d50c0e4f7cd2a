package io.murmur.model;

import java.util.List;
import java.util.stream.IntStream;

/**
 * A numbered Redis database of a cache. Database 0 is the cache itself. Each other one is a separate cache with a name
 * such as {@code sessions.db3}, which is created when it is first used.
 *
 * @param parent the name of the cache that is database 0
 * @param index 0 to 15
 */
public record Database(String parent, int index) {

    /** Number of databases of each cache. */
    public static final int COUNT = 16;

    private static final String INFIX = ".db";
    private static final List<String> SUFFIXES =
            IntStream.range(1, COUNT).mapToObj(index -> INFIX + index).toList();

    /** Parses a cache name such as {@code sessions.db3}. A name without a database suffix is database 0. */
    public static Database of(String cache) {
        int at = cache.lastIndexOf(INFIX);
        int index = at > 0 ? SUFFIXES.indexOf(cache.substring(at)) + 1 : 0;
        return new Database(index == 0 ? cache : cache.substring(0, at), index);
    }

    /** Returns the name of the cache that stores this database. */
    public String cache() {
        return index == 0 ? parent : parent + INFIX + index;
    }

    /** Returns the Redis database with the given index and the same parent cache. */
    public Database sibling(int otherIndex) {
        return new Database(parent, otherIndex);
    }
}
