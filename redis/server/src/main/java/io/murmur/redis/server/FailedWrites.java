package io.murmur.redis.server;

import com.google.common.collect.Iterables;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.ResolvedCommand;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The writes of a connection that a fault in the cluster has made fail. The client has sent the rest of its pipeline
 * without knowing that, so the later writes fail too: only a prefix takes effect. Confined to the connection's event loop.
 */
final class FailedWrites {
    private static final Reply SKIPPED =
            Reply.error("TIMEOUT an earlier write of the pipeline has failed; the command had no effect");

    /** The first error in each slot, or in {@link CommandScheduler#ANY_SLOT}. */
    private final Map<Integer, Reply> errors = new LinkedHashMap<>();

    /** Returns whether other clients could see an effect of a command, or of the {@code EXEC} that needs it. */
    static boolean isWrite(ResolvedCommand resolved) {
        Command command = resolved.command();
        return !command.isReadOnly()
                || command.isScript()
                || command.name().equals("exec")
                || command.name().equals("watch")
                || command.name().endsWith("publish");
    }

    /** Returns the error for a command that follows a failed write, or null if it may run. */
    static @Nullable Reply rejection(ResolvedCommand command, Reply failure) {
        // A write with an unknown outcome could still take effect after a read.
        boolean mayOvertake = ClusterErrors.isOutcomeUnknown(failure)
                && command.command().keys().hasKeys();
        if (command.command().has(Command.Flag.NOT_QUEUED) || !(isWrite(command) || mayOvertake)) {
            return null;
        }
        // Clients retry or redirect after some errors, and must then do so for all these commands.
        boolean isRedirectable = failure instanceof Reply.Failed failed && failed.isRetryableElsewhere();
        return isRedirectable || ClusterErrors.isTransientWithoutEffect(failure) ? failure : SKIPPED;
    }

    void add(int slot, Reply error) {
        errors.putIfAbsent(slot, error);
    }

    /** Returns the error for a new command in a slot, or null if it may run. A rejected write counts as failed too. */
    @Nullable
    Reply reject(int slot, ResolvedCommand command) {
        Reply failure = slot == CommandScheduler.ANY_SLOT
                ? Iterables.find(
                        errors.values(), ClusterErrors::isOutcomeUnknown, Iterables.getFirst(errors.values(), null))
                : errors.getOrDefault(slot, errors.get(CommandScheduler.ANY_SLOT));
        Reply rejection = failure == null ? null : rejection(command, failure);
        if (rejection != null && slot == CommandScheduler.ANY_SLOT && isWrite(command)) {
            add(slot, rejection);
        }
        return rejection;
    }

    boolean isEmpty() {
        return errors.isEmpty();
    }

    /** Lets writes run again, because the client sends them after it could see the errors. */
    void clear() {
        errors.clear();
    }
}
