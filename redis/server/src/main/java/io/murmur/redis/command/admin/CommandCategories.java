package io.murmur.redis.command.admin;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.Commands;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Assigns commands to the ACL categories of Redis 7. */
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

    /** Commands that Redis restricts to administrators but Murmur allows for every user. */
    private static final Set<String> ADMIN_IN_REDIS = Set.of(
            "client|no-evict",
            "client|pause",
            "client|unpause",
            "cluster|count-failure-reports",
            "cluster|replicas",
            "cluster|slaves",
            "pfdebug",
            "role");

    private static final Set<String> DANGEROUS =
            Set.of("flushall", "flushdb", "info", "keys", "restore", "restore-asking", "sort", "sort_ro");

    /** Commands in the connection category that belong to another command family. */
    private static final Set<String> CONNECTION_COMMANDS =
            Set.of("asking", "command", "readonly", "readwrite", "wait", "waitaof");

    private static final Set<String> SORTING = Set.of("sort", "sort_ro");

    private CommandCategories() {}

    /** Returns the ACL categories of a command, each prefixed with an at sign. */
    static Set<String> of(Command command, Commands all) {
        if (command.requiresSubcommand()) {
            return Set.of("@slow");
        }
        String name = command.name();
        Set<Flag> flags = command.flags();
        CommandFamily family = all.family(command);
        Set<String> categories = new LinkedHashSet<>();
        if (accessesDataDirectly(command, family)) {
            if (flags.contains(Flag.WRITE)) {
                categories.add("@write");
            } else if (flags.contains(Flag.READONLY)) {
                categories.add("@read");
            }
        }
        if (flags.contains(Flag.ADMIN) || ADMIN_IN_REDIS.contains(name)) {
            categories.add("@admin");
            categories.add("@dangerous");
        }
        if (DANGEROUS.contains(name)) {
            categories.add("@dangerous");
        }
        if (flags.contains(Flag.BLOCKING)) {
            categories.add("@blocking");
        }
        categories.addAll(familyCategories(name, family));
        categories.add(flags.contains(Flag.FAST) ? "@fast" : "@slow");
        return categories;
    }

    /** Returns whether a command accesses data directly, unlike scripts and transactions, which use nested commands. */
    private static boolean accessesDataDirectly(Command command, CommandFamily family) {
        return switch (family) {
            case TRANSACTION -> false;
            case SCRIPT -> command.name().startsWith("function|") && !command.isReadOnly();
            default -> true;
        };
    }

    private static List<String> familyCategories(String name, CommandFamily family) {
        if (SORTING.contains(name)) {
            return List.of("@set", "@sortedset", "@list");
        }
        int bar = name.indexOf('|');
        if (CONNECTION_COMMANDS.contains(bar < 0 ? name : name.substring(0, bar))) {
            return List.of("@connection");
        }
        return family.category().isEmpty() ? List.of() : List.of(family.category());
    }
}
