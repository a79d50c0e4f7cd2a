package io.murmur.redis.server;

import com.google.common.collect.Iterables;
import io.murmur.model.KeyEvent;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.ResolvedCommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Consecutive commands of a {@link CommandQueue} that have the same cache and consistency levels, and can take effect at
 * one instant: in a snapshot or a transaction.
 *
 * @param keys the keys of the commands in order, including repeated ones
 */
record CommandBatch(List<PendingCommand> commands, List<byte[]> keys) {
    static final int MAX_COMMANDS = 128;
    static final int MAX_KEYS = 4096;

    /** Maximum total size of the requests. Larger ones gain little from a shared commit. */
    private static final long MAX_BYTES = 512 << 10;

    /** Up to this number of round trips, running one command after another is cheaper than a transaction. */
    private static final int MAX_SEPARATE_ROUND_TRIPS = 3;

    private static final Set<String> DELETIONS = Set.of("del", "unlink");

    /** Returns the longest batch of commands that starts at {@code first} and passes a test. It may be empty. */
    static CommandBatch of(PendingCommand first, int maxKeys, Predicate<ResolvedCommand> isSuitable) {
        List<PendingCommand> commands = new ArrayList<>();
        List<byte[]> keys = new ArrayList<>();
        long bytes = 0;
        for (PendingCommand each = first; each != null && commands.size() < MAX_COMMANDS; each = each.next()) {
            ResolvedCommand command = each.command();
            bytes += command.request().bytes();
            if (bytes > MAX_BYTES
                    || !isSuitable.test(command)
                    || !command.cache().name().equals(first.command().cache().name())
                    || !command.levels().equals(first.command().levels())
                    || keys.size() + command.keyArguments().size() > maxKeys) {
                break;
            }
            commands.add(each);
            command.keyArguments().forEach(keys::add);
        }
        return new CommandBatch(commands, keys);
    }

    /** Returns whether a command behaves in a transaction as it does alone. */
    static boolean suitsTransaction(ResolvedCommand command, boolean hasOneRegion) {
        if (command.command().has(Command.Flag.NOSCRIPT) && !command.command().isScript()) {
            return false;
        }
        // A regional delete must also remove the values that only other regions hold, which a transaction does not see.
        if (!hasOneRegion
                && command.levels().isLocalSerial()
                && DELETIONS.contains(command.command().name())) {
            return false;
        }
        if (command.isRead() && command.cache().events().contains(KeyEvent.MISS)) {
            return false;
        }
        return command.isAtomic() || command.levels().matchAtomicLevel(command.cache(), command.isRead(), hasOneRegion);
    }

    int size() {
        return commands.size();
    }

    /** Returns the number of commands whose keys are all among the first {@code count} keys. */
    int commandsWithin(int count) {
        int covered = 0;
        for (int left = count; covered < size(); covered++) {
            left -= commands.get(covered).command().keyArguments().size();
            if (left < 0) {
                break;
            }
        }
        return covered;
    }

    /**
     * Returns whether one transaction is cheaper than separate commands. On one key, it is a single round trip.
     *
     * @param mayShareSnapshot whether consecutive reads would need only one round trip
     */
    boolean isWorthTransaction(boolean mayShareSnapshot) {
        int roundTrips = 0;
        boolean isInSnapshot = false;
        for (PendingCommand each : commands) {
            ResolvedCommand command = each.command();
            if (!command.isRead()) {
                roundTrips +=
                        command.command().isScript() || command.keyArguments().size() > 1 ? 2 : 1;
            } else if (!isInSnapshot) {
                roundTrips++;
            }
            isInSnapshot = command.isRead() && mayShareSnapshot;
        }
        return size() > 1 && roundTrips > (hasOneKey() ? 1 : MAX_SEPARATE_ROUND_TRIPS);
    }

    private boolean hasOneKey() {
        return Iterables.all(keys, key -> Arrays.equals(key, keys.getFirst()));
    }
}
