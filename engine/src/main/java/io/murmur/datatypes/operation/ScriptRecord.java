package io.murmur.datatypes.operation;

import com.google.common.collect.ImmutableSet;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives all attempts of a Java client's script one outcome. A {@link CompletionRecord} decides whether an attempt may
 * run. The return value is stored under a key of the script's session, until the client has stopped waiting for it.
 */
public final class ScriptRecord {

    private final CompletionRecord completion;
    private final Key resultKey;

    ScriptRecord(CompletionRecord completion) {
        this.completion = completion;
        Key key = completion.key();
        String name = completion.name() + " " + completion.id().session();
        this.resultKey = Key.inSlot(key.cache(), key.kind(), key.slot(), name);
    }

    /** Returns the keys that the script's transaction must declare. */
    public Set<Key> keys() {
        return ImmutableSet.of(completion.key(), resultKey);
    }

    /** Returns the result for an attempt that must not run, or null if it may run. */
    public @Nullable Result earlierResult(TransactionRun run) {
        Result earlier = completion.earlierResult(run);
        if (!(earlier instanceof ClientReply.Committed)) {
            return earlier;
        }
        // The session's next script would have superseded the completion, so the value is that of this script.
        Cell.Live stored = Cell.visible(run.get(resultKey), run.wallMillis());
        return stored == null ? CompletionRecord.UNKNOWN : new ClientReply.Changed(true, stored.value(), null);
    }

    /** Stores the script's encoded return value in its transaction. */
    public void store(TransactionRun run, TypedValue returned) {
        completion.storeCommit(run);
        run.put(resultKey, new Cell.Live(Version.ZERO, completion.lastRunMillis() + 1, returned));
    }
}
