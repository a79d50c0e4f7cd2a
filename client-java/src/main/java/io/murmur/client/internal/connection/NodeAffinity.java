package io.murmur.client.internal.connection;

import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.RETRY_UNTIL_DEADLINE;
import static io.murmur.client.internal.connection.CallOptions.SHARE_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.URGENT;

import io.murmur.model.Clock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a series of publish/subscribe requests on one node, until that node fails or is cut off from the cluster. Not
 * thread-safe.
 */
public final class NodeAffinity {

    /** Limits how often the requests move, in case every reachable node is cut off. */
    private static final long MIN_STAY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Router router;
    private final Clock clock;
    private @Nullable Link link;
    private long sinceNanos;
    private boolean isLeaving;

    public NodeAffinity(Router router, Clock clock) {
        this.router = router;
        this.clock = clock;
    }

    /** Creates a request for the current node. The router retries it on other nodes until the deadline. */
    public PendingCall call(PendingCall.RequestFactory request, CallOptions options, long deadlineNanos) {
        // A node may delay the reply on purpose, so use long attempts, and do not sample the latency.
        CallOptions all = options.with(BATCH)
                .with(SHARE_COORDINATOR)
                .with(RETRY_UNTIL_DEADLINE)
                .with(URGENT);
        PendingCall call = new PendingCall(null, request, all, deadlineNanos);
        if (isLeaving) {
            call.avoid(link);
        } else {
            call.prefer(link);
        }
        return call;
    }

    /** Sends later requests to the node that got the last attempt of a successful request. */
    public void follow(PendingCall call) {
        if (isLeaving || link == null || !link.equals(call.lastLink())) {
            link = call.lastLink();
            sinceNanos = clock.monotonicNanos();
            isLeaving = false;
        }
    }

    /** Sends the next request to another node, if there is a healthy one. */
    public void leave() {
        isLeaving = true;
    }

    /** Returns whether it is worth leaving a node that is cut off. Call it on the event loop. */
    public boolean hasAlternative() {
        return clock.monotonicNanos() - sinceNanos >= MIN_STAY_NANOS
                && router.links().all().stream()
                        .anyMatch(other -> !other.equals(link) && other.isUsable(router.ring()) && !other.isSuspect());
    }
}
