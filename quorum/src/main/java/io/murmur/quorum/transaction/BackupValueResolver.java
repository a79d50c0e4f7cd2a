package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Resolves the client-visible value of a key in a backup, which may contain the intents of unfinished transactions. */
public final class BackupValueResolver {

    private BackupValueResolver() {}

    /** Looks up other cells of the backup. */
    public interface Cells {
        @Nullable
        Cell get(Key key) throws IOException;
    }

    /** Returns the client-visible value, or null if the key was absent or holds a transaction decision. */
    public static Cell.@Nullable Live of(Cell cell, Cells others) throws IOException {
        TransactionIntent intent = TransactionIntent.of(cell);
        if (intent == null) {
            return cell instanceof Cell.Live live && live.kind() != TypedValue.Kind.DECISION ? live : null;
        }
        Decision decision = Decision.in(others.get(intent.decisionKey()));
        return intent.outcome(decision != null && decision.commits(intent.transactionId()));
    }
}
