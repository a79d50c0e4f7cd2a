package io.murmur.quorum.legacy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.peer.legacy.TransactionIntent;
import io.murmur.quorum.transaction.Decision;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Resolves the client-visible value of a key in a backup, which in formats 6 and 7 may be a transaction's intent. */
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
        return decision != null && decision.commits(intent.transactionId()) ? intent.next() : intent.previous();
    }
}
