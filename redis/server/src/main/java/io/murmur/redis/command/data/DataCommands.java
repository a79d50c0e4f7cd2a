package io.murmur.redis.command.data;

import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.keyspace.Waiters;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;

/** All commands that work on keys and what they hold. */
public final class DataCommands {

    private DataCommands() {}

    /**
     * Returns them.
     *
     * @param mostBytes of a value
     * @param waiters those who wait for keys to be written
     * @param accessCounts for {@code OBJECT FREQ}: how often a key was accessed, or a negative number if unknown
     * @param random for any thread
     */
    public static List<CommandGroup> of(
            Keyspace keys,
            Databases databases,
            int mostBytes,
            Waiters waiters,
            ToLongFunction<byte[]> accessCounts,
            RandomGenerator random) {
        return List.of(
                new StringCommands(keys, mostBytes),
                new BitCommands(keys, mostBytes),
                new HashCommands(keys, random),
                new FieldExpiryCommands(keys),
                new HashImportCommands(keys),
                new SetCommands(keys, random),
                new MemberExpiryCommands(keys),
                new SortedSetCommands(keys, random),
                new SortedSetAlgebra(keys),
                new SortedSetMoves(keys),
                new ListCommands(keys),
                new BlockingCommands(keys, waiters, CommandFamily.LIST),
                new BlockingCommands(keys, waiters, CommandFamily.SORTED_SET),
                new ExpiryCommands(keys),
                new KeyCommands(keys, databases, accessCounts),
                new DumpCommands(keys),
                new ScanCommands(keys, databases, random),
                new SortCommands(keys));
    }
}
