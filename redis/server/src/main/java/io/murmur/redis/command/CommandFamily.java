package io.murmur.redis.command;

/** Kinds of commands, as Redis' documentation and its access lists tell them apart. */
public enum CommandFamily {
    STRING("string", "@string"),
    BITMAP("bitmap", "@bitmap"),
    HASH("hash", "@hash"),
    LIST("list", "@list"),
    SET("set", "@set"),
    SORTED_SET("sorted-set", "@sortedset"),
    GENERIC("generic", "@keyspace"),
    TRANSACTION("transactions", "@transaction"),
    SCRIPT("scripting", "@scripting"),
    CHANNEL("pubsub", "@pubsub"),
    CONNECTION("connection", "@connection"),
    CLUSTER("cluster", ""),
    SERVER("server", ""),
    MURMUR("murmur", "");

    private final String group;
    private final String category;

    CommandFamily(String group, String category) {
        this.group = group;
        this.category = category;
    }

    /** Its name in COMMAND DOCS. */
    public String group() {
        return group;
    }

    /** Its category in access lists; empty for none. */
    public String category() {
        return category;
    }
}
