package io.murmur.redis.command;

/** The command groups of Redis' documentation, each with its ACL category. */
public enum CommandFamily {
    STRING("string", "@string"),
    BITMAP("bitmap", "@bitmap"),
    HASH("hash", "@hash"),
    LIST("list", "@list"),
    SET("set", "@set"),
    SORTED_SET("sorted-set", "@sortedset"),
    HYPERLOGLOG("hyperloglog", "@hyperloglog"),
    GEO("geo", "@geo"),
    STREAM("stream", "@stream"),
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

    /** Returns the group name shown by COMMAND DOCS. */
    public String group() {
        return group;
    }

    /** Returns the ACL category, or an empty string if the group has none. */
    public String category() {
        return category;
    }
}
