package io.murmur.quorum.transaction;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.TransactionMessage.Forget;
import io.murmur.peer.TransactionMessage.Resolved;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Drives the {@link ReleasePhase}s of one shard with one timer, and batches their last messages. Confined to its thread. */
final class Releases implements PeerCalls.ReplyHandler {

    static final Duration SWEEP_INTERVAL = Duration.ofMillis(25);

    private final CallContext context;
    private final Map<Version, ReleasePhase> releases = new LinkedHashMap<>();

    /** The id of all acknowledgements, while there are releases. */
    private long replyId;

    private @Nullable Timer timer;

    Releases(CallContext context) {
        this.context = context;
    }

    void start(ReleasePhase release) {
        if (timer == null) {
            replyId = context.calls().open(this);
            timer = context.timers().after(SWEEP_INTERVAL, this::sweep);
        }
        releases.put(release.id(), release);
        release.start(replyId);
    }

    @Override
    public void onReply(NodeId from, Message.Reply reply) {
        if (reply instanceof Resolved resolved) {
            for (Version id : resolved.transactionIds()) {
                ReleasePhase release = releases.get(id);
                if (release != null) {
                    release.onResolved(from, resolved.shard());
                }
            }
        }
    }

    private void sweep() {
        end(release -> release.onSweep(replyId));
    }

    /** Stops waiting for acknowledgements. */
    void endAll() {
        if (timer != null) {
            timer.cancel();
            end(release -> true);
        }
    }

    private void end(Predicate<ReleasePhase> isOver) {
        ListMultimap<NodeId, Version> finished = LinkedListMultimap.create();
        for (ReleasePhase release : releases.values().stream().filter(isOver).toList()) {
            releases.remove(release.id());
            release.end().forEach(node -> finished.put(node, release.id()));
        }
        long deadlineNanos = context.now() + context.settings().writeTimeout().toNanos();
        for (NodeId node : finished.keySet()) {
            for (List<Version> ids : Lists.partition(List.copyOf(finished.get(node)), PeerMessage.MAX_PARTS)) {
                context.channels()
                        .sendAlone(node, new Forget(replyId, context.ring().epoch(), deadlineNanos, ids));
            }
        }
        if (releases.isEmpty()) {
            context.calls().close(replyId);
            timer = null;
        } else {
            timer = context.timers().after(SWEEP_INTERVAL, this::sweep);
        }
    }

    int size() {
        return releases.size();
    }
}
