package io.murmur.redis.command.data;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.Multimap;
import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;

/** Factory for all command groups that operate on keys and values. */
public final class DataCommands {

    private DataCommands() {}

    /**
     * Creates the command groups of each family.
     *
     * @param maxBytes the maximum size of a value
     * @param waiters the registry of blocked clients
     * @param accessCounts for {@code OBJECT FREQ}: how often a key was accessed, or a negative number if unknown
     * @param random must be thread-safe
     */
    public static Multimap<CommandFamily, CommandGroup> of(
            Keyspace keys,
            Databases databases,
            int maxBytes,
            KeyWaiters waiters,
            ToLongFunction<byte[]> accessCounts,
            RandomGenerator random) {
        BlockingCommands blocking = new BlockingCommands(keys, waiters);
        return ImmutableListMultimap.<CommandFamily, CommandGroup>builder()
                .put(CommandFamily.STRING, new StringCommands(keys, maxBytes))
                .put(CommandFamily.BITMAP, new BitCommands(keys, maxBytes))
                .put(CommandFamily.HYPERLOGLOG, new HyperLogLogCommands(keys))
                .putAll(
                        CommandFamily.HASH,
                        new HashCommands(keys, random),
                        new FieldExpiryCommands(keys),
                        new HashImportCommands(keys))
                .putAll(CommandFamily.SET, new SetCommands(keys, random), new MemberExpiryCommands(keys))
                .putAll(
                        CommandFamily.SORTED_SET,
                        new SortedSetCommands(keys, random),
                        new SortedSetAlgebra(keys),
                        new SortedSetMoves(keys),
                        blocking::sortedSetCommands)
                .put(CommandFamily.GEO, new GeoCommands(keys))
                .putAll(CommandFamily.LIST, new ListCommands(keys), blocking::listCommands)
                .putAll(
                        CommandFamily.GENERIC,
                        new ExpiryCommands(keys),
                        new KeyCommands(keys, databases, accessCounts),
                        new DumpCommands(keys),
                        new ScanCommands(keys, databases, random),
                        new SortCommands(keys))
                .build();
    }
}
