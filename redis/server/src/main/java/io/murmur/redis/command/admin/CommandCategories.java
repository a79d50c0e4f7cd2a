package io.murmur.redis.command.admin;

import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Derives the ACL categories of Redis 7 from the flags and the declared categories of a command. */
final class CommandCategories {

    /** All Redis categories, in Redis' order. Some are empty in Murmur. */
    static final List<String> NAMES = List.of(
            "keyspace",
            "read",
            "write",
            "set",
            "sortedset",
            "list",
            "hash",
            "string",
            "bitmap",
            "hyperloglog",
            "geo",
            "stream",
            "pubsub",
            "admin",
            "fast",
            "slow",
            "blocking",
            "dangerous",
            "connection",
            "transaction",
            "scripting");

    private CommandCategories() {}

    /** Returns the ACL categories of a command, each prefixed with an at sign. */
    static Set<String> of(Command command) {
        Set<String> categories = new LinkedHashSet<>();
        // Scripts and transactions access data only through nested commands.
        if (!command.categories().contains("scripting") && !command.categories().contains("transaction")) {
            if (command.has(Flag.WRITE)) {
                categories.add("@write");
            } else if (command.has(Flag.READONLY)) {
                categories.add("@read");
            }
        }
        if (command.has(Flag.ADMIN)) {
            categories.add("@admin");
            categories.add("@dangerous");
        }
        if (command.has(Flag.BLOCKING)) {
            categories.add("@blocking");
        }
        command.categories().forEach(category -> categories.add("@" + category));
        categories.add(command.has(Flag.FAST) ? "@fast" : "@slow");
        return categories;
    }
}
