package io.murmur.redis.command.data;

import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;

/** Factory for all command groups that operate on keys and values. */
public final class DataCommands {

    private DataCommands() {}

    /**
     * Creates the command groups.
     *
     * @param maxBytes the maximum size of a value
     * @param waiters the registry of blocked clients
     * @param accessCounts for {@code OBJECT FREQ}: how often a key was accessed, or a negative number if unknown
     * @param random must be thread-safe
     */
    public static List<CommandGroup> of(
            Keyspace keys,
            Databases databases,
            int maxBytes,
            KeyWaiters waiters,
            ToLongFunction<byte[]> accessCounts,
            RandomGenerator random) {
        return List.of(
                new StringCommands(keys, maxBytes),
                new BitCommands(keys, maxBytes),
                new HyperLogLogCommands(keys),
                new HashCommands(keys, random),
                new FieldExpiryCommands(keys),
                new HashImportCommands(keys),
                new SetCommands(keys, random),
                new MemberExpiryCommands(keys),
                new SortedSetCommands(keys, random),
                new SortedSetAlgebra(keys),
                new SortedSetMoves(keys),
                new GeoCommands(keys),
                new ListCommands(keys),
                new ExpiryCommands(keys),
                new KeyCommands(keys, databases, accessCounts),
                new DumpCommands(keys),
                new ScanCommands(keys, random),
                new DatabaseCommands(keys, databases),
                new SlotCommands(keys),
                new SortCommands(keys),
                new BlockingCommands(keys, waiters));
    }
}
