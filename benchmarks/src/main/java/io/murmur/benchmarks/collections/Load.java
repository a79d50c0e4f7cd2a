package io.murmur.benchmarks.collections;

import java.util.Locale;

/** The measured operations. Each leaves the size of its collection unchanged. */
enum Load {
    QUEUE("RPUSH + LPOP", "list"),
    HSET("HSET", "hash"),
    ZINCRBY("ZINCRBY", "zset"),
    ZRANK("ZRANK", "zset"),
    XADD("XADD", "stream");

    private final String title;
    private final String type;

    Load(String title, String type) {
        this.title = title;
        this.type = type;
    }

    /** Returns the name in {@code --rows}. */
    String rowName() {
        return name().toLowerCase(Locale.ROOT);
    }

    String title() {
        return title;
    }

    /** Returns the key of the collection with the given number of elements. */
    String key(int size) {
        return type + ":" + size;
    }
}
