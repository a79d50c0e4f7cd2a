package io.murmur.antientropy;

import io.murmur.cluster.message.SyncReply;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The other owner of a session: questions to it, one at a time, and checks of what it answers. */
final class PartitionDiffSource {

    private final SyncContext context;
    private final NodeId source;
    private final int patience;
    private final SyncCounters counters;
    private final Consumer<String> failed;
    private @Nullable SourceCall call;

    /**
     * @param patience how often it has failed before
     * @param failed told why the session cannot go on with it
     */
    PartitionDiffSource(
            SyncContext context, NodeId source, int patience, SyncCounters counters, Consumer<String> failed) {
        this.context = context;
        this.source = source;
        this.patience = patience;
        this.counters = counters;
        this.failed = failed;
    }

    void cancel() {
        if (call != null) {
            call.cancel();
        }
    }

    <R extends SyncReply> void ask(long bytes, SourceCall.Question question, Class<R> kind, Consumer<R> use) {
        ask(0, bytes, question, kind, use);
    }

    <R extends SyncReply> void ask(
            long sentBytes, long bytes, SourceCall.Question question, Class<R> kind, Consumer<R> use) {
        call = new SourceCall(context, source, patience, sentBytes, bytes, question, counters, answer -> {
            switch (answer) {
                case SourceCall.Answer.GaveUp gaveUp -> failed.accept(gaveUp.why());
                case SourceCall.Answer.Replied replied -> {
                    if (kind.isInstance(replied.reply())) {
                        use.accept(kind.cast(replied.reply()));
                    } else {
                        misanswered("something else");
                    }
                }
            }
        });
        call.begin();
    }

    /**
     * Ends the session unless an answer leads on: cells of other slots must not get into this shard's storage, and what does not go forward
     * would go on for ever.
     */
    boolean isInOrder(Stream<Key> keys, int firstSlot, int lastSlot, @Nullable Key after, boolean isStuck) {
        Key last = after;
        for (Key key : (Iterable<Key>) keys::iterator) {
            if (key.slot() < firstSlot || key.slot() > lastSlot || (last != null && key.compareTo(last) <= 0)) {
                misanswered("keys out of order or of other slots");
                return false;
            }
            last = key;
        }
        if (isStuck) {
            misanswered("nothing, and that there is more");
        }
        return !isStuck;
    }

    void misanswered(String with) {
        failed.accept("answered with " + with);
    }
}
