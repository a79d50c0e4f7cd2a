package io.murmur.node.net;

import io.murmur.engine.Receiver;
import io.murmur.node.pubsub.TopicConnection;
import io.murmur.peer.legacy.Protocol7;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.monitor.RequestTimer;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.SlowRequest;
import io.murmur.security.User;
import io.murmur.spi.Requester;
import io.murmur.spi.timing.RequestTimes;
import io.murmur.spi.timing.WaitRecorder;
import io.murmur.transport.Addresses;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.FrameDecoder;
import io.murmur.transport.MemoryReservation;
import io.murmur.transport.Outbox;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches the requests of one client connection, and limits the number and size of those in flight (invariant 9).
 * Use it only on the connection's event loop.
 */
final class ClientCalls implements FrameDecoder.MemoryLimiter {

    private static final Logger LOG = LoggerFactory.getLogger(ClientCalls.class);
    private static final int MAX_IN_FLIGHT = 4096;

    private static final int MAX_READ_BATCH = 16;

    /** Estimated heap size of a long poll, with its timers and its place in a queue. */
    private static final int POLL_OVERHEAD_BYTES = 1024;

    private final Server server;
    private final Receiver receiver;
    private final Channel channel;
    private final Outbox outbox;
    private final int protocol;
    private final MemoryReservation memory;
    private final MemoryQuota.Account stateMemory;
    private final MemoryQuota.Account pipelineMemory;
    private final TopicConnection topics;
    private final LeaseClients leases;
    private final String description;
    private final ClientAudit audit;
    private final SlowLog slowLog;
    private final String clientName;
    /** Consecutive reads, buffered so that their cells can be prefetched into the CPU cache together. */
    private final List<ClientRequest.Get> readBatch = new ArrayList<>(MAX_READ_BATCH);

    /** Memory reserved for the large request that is being received. */
    private long reservedBytes;

    /** When the large request that is being received began to wait for memory, or null if it is not waiting. */
    private @Nullable Long memorySinceNanos;

    /** How long that request has waited for memory. */
    private long memoryWaitNanos;

    private int inFlight;
    private long inFlightBytes;

    /** The size of the frame of the request that is being submitted. */
    private int frameBytes;

    /** The size of the small requests in flight, except for long polls. */
    private long pipelineBytes;

    private boolean isPipelineFull;

    ClientCalls(
            Server server,
            Receiver receiver,
            Channel channel,
            Outbox outbox,
            int protocol,
            String description,
            String clientName,
            BiFunction<ClientBuffers.Account, MemoryQuota.Account, TopicConnection> topics) {
        this.server = server;
        this.receiver = receiver;
        this.channel = channel;
        this.outbox = outbox;
        this.protocol = protocol;
        this.description = description;
        this.leases = server.leaseClients();
        this.audit = new ClientAudit(server.audit(), Addresses.host(channel));
        this.clientName = clientName;
        this.slowLog = server.slowLog();
        this.memory = server.memoryShare(channel.eventLoop(), new MemoryListener());
        this.stateMemory = server.buffers().state().newAccount();
        this.pipelineMemory = server.pipelines().newAccount();
        this.topics = topics.apply(server.buffers().register(channel, this::bufferedBytes), stateMemory);
    }

    /** Takes the maximum instead of the sum, because a large pub/sub message is in both places while it is sent. */
    private long bufferedBytes() {
        return Math.max(outbox.largeMessageBytes(), topics.bytes());
    }

    int inFlight() {
        return inFlight;
    }

    void close() {
        topics.close();
        readBatch.clear();
        memory.close(inFlightBytes);
        stateMemory.close();
        pipelineMemory.close();
    }

    // ---- memory limit

    /**
     * Resumes reading when memory is granted. The wait has no timeout, because each request carries its own deadline.
     */
    private final class MemoryListener implements MemoryReservation.Listener {

        @Override
        public void onGranted() {
            updateAutoRead();
            FrameDecoder.resume(channel);
        }

        @Override
        public void onReceiveTimeout() {
            LOG.info(
                    "closing {}: the client stalled while sending a large request, and others are waiting"
                            + " for memory",
                    channel.remoteAddress());
            channel.close();
        }
    }

    /** Tries to reserve memory for a large request. On failure, reading pauses until the memory is granted. */
    @Override
    public boolean tryReserve(int bytes) {
        boolean isReserved = memory.tryReserve(bytes);
        reservedBytes = isReserved ? bytes : 0;
        if (isReserved) {
            memoryWaitNanos = memorySinceNanos == null ? 0 : System.nanoTime() - memorySinceNanos;
            memorySinceNanos = null;
        } else if (memorySinceNanos == null) {
            memorySinceNanos = System.nanoTime();
        }
        updateAutoRead();
        return isReserved;
    }

    /** Applies backpressure: stops reading from a client that is not consuming its replies or is waiting for memory. */
    void updateAutoRead() {
        channel.config().setAutoRead(channel.isWritable() && !memory.isWaiting() && !isPipelineFull);
    }

    @Override
    public void onFrame(int bytes) {
        frameBytes = bytes;
    }

    /** Counts small requests that start or complete. Reading pauses while they do not fit into the node's quota. */
    private void addToPipeline(long bytes) {
        pipelineBytes += bytes;
        boolean isFull = pipelineMemory.resize(pipelineBytes) != null;
        if (isFull != isPipelineFull) {
            isPipelineFull = isFull;
            updateAutoRead();
        }
    }

    // ---- requests

    /**
     * Submits a client request for execution.
     *
     * @param user the authenticated user, or null if the client needs no login
     */
    void submit(ClientRequest request, @Nullable User user) {
        // Small requests may arrive between the chunks of the large one, and must leave its memory reserved.
        if (reservedBytes > 0 && !FrameDecoder.isReceivingLargeFrame(channel)) {
            long bytes = reservedBytes;
            reservedBytes = 0;
            memory.markStarted(bytes);
            flushReads(user);
            submit(request, user, System.nanoTime(), bytes);
        } else if (request instanceof ClientRequest.Get get) {
            readBatch.add(get);
            if (readBatch.size() == MAX_READ_BATCH) {
                flushReads(user);
            }
        } else if (request instanceof ClientRequest.GetRing ring && ring.isPing()) {
            reply(new ClientReply.One(request.id(), 0, new ClientReply.Changed(false, null, null)));
        } else {
            flushReads(user);
            submit(request, user, System.nanoTime(), 0);
        }
    }

    /** Prefetches and dispatches the buffered reads. */
    void flushReads(@Nullable User user) {
        if (readBatch.isEmpty()) {
            return;
        }
        if (readBatch.size() > 1) {
            receiver.prefetch(readBatch.stream().map(ClientRequest.Get::key).toList());
        }
        long now = System.nanoTime();
        for (ClientRequest.Get get : readBatch) {
            submit(get, user, now, 0);
        }
        readBatch.clear();
    }

    private void submit(ClientRequest request, @Nullable User user, long arrivalNanos, long bytes) {
        // A rejected poll would interrupt all subscriptions. At most one poll waits, so it needs no limit.
        if (inFlight >= MAX_IN_FLIGHT && !(request instanceof ClientRequest.GetMessages)) {
            memory.release(bytes);
            Failure overloaded = new Failure.Overloaded(inFlight + " requests are in flight on this connection");
            reply(new ClientReply.One(request.id(), 0, new ClientReply.Failed(overloaded)));
            return;
        }
        switch (Authorization.of(request, user)) {
            case Authorization.Allowed ignored ->
                dispatch(request, user, arrivalNanos, bytes, audit.recorder(request, user));
            case Authorization.PartlyAllowed partial -> {
                audit.recordDenial(request, user, partial.denials());
                dispatch(partial.request(), user, arrivalNanos, bytes, partial::mergeReply);
            }
            case Authorization.Filtered filtered -> {
                audit.recordDenial(request, user, filtered.denials());
                dispatch(filtered.request(), user, arrivalNanos, bytes, filtered::filterReply);
            }
            case Authorization.FilteredListing listing -> list(listing, listing.request(), user, arrivalNanos, bytes);
            case Authorization.Denied denied -> {
                memory.release(bytes);
                audit.recordDenial(request, user, denied);
                reply(denied.reply());
            }
        }
    }

    /** Lists pages until one has a position that the user may see. The request's deadline limits their number. */
    private void list(
            Authorization.FilteredListing listing,
            ClientRequest.GetKeys page,
            @Nullable User user,
            long arrivalNanos,
            long bytes) {
        dispatch(page, user, arrivalNanos, bytes, response -> {
            ClientRequest.GetKeys next = listing.readable().continuation(page, response);
            if (next == null || !channel.isActive()) {
                return listing.filterReply(response);
            }
            list(listing, next, user, System.nanoTime(), 0);
            return null;
        });
    }

    /**
     * Dispatches an admitted request.
     *
     * @param bytes the memory reserved for the request, which is released with the reply
     * @param toFinalReply returns the reply for the client, or null if it has dispatched another request instead
     */
    private void dispatch(
            ClientRequest request,
            @Nullable User user,
            long arrivalNanos,
            long bytes,
            Function<ClientReply, @Nullable ClientReply> toFinalReply) {
        inFlight++;
        inFlightBytes += bytes;
        Call call = new Call(request, user, arrivalNanos, bytes, toFinalReply);
        Failure rejection = call.reserve();
        if (rejection != null) {
            call.accept(new ClientReply.One(request.id(), 0, new ClientReply.Failed(rejection)));
        } else if (request instanceof ClientRequest.PubSub pubSub) {
            topics.call(pubSub, call);
        } else if (request instanceof ClientRequest.Script script) {
            ClientScripts scripts = server.scripts();
            if (scripts == null) {
                call.accept(new ClientReply.One(request.id(), 0, new ClientReply.Failed(Failure.Unavailable.NODE)));
            } else {
                scripts.call(script, user, channel, call, call);
            }
        } else {
            receiver.call(request, arrivalNanos, call, channel.eventLoop(), call);
        }
    }

    /** A request in flight. Its client retries with an idempotency key, and is treated like {@link Requester#UNKNOWN}. */
    private final class Call extends RequestTimer implements Requester, Consumer<ClientReply> {
        private final ClientRequest request;
        private final @Nullable User user;
        private final long arrivalNanos;
        private final long bytes;
        private final long queuedNanos;
        private long smallBytes;
        private long pollBytes;
        private final Function<ClientReply, @Nullable ClientReply> toFinalReply;

        Call(
                ClientRequest request,
                @Nullable User user,
                long arrivalNanos,
                long bytes,
                Function<ClientReply, @Nullable ClientReply> toFinalReply) {
            super(arrivalNanos);
            this.request = request;
            this.user = user;
            this.arrivalNanos = arrivalNanos;
            this.bytes = bytes;
            this.queuedNanos = bytes > 0 ? memoryWaitNanos : 0;
            this.toFinalReply = toFinalReply;
        }

        /** Counts the request's memory. A long poll must not pause the connection, so it may be rejected instead. */
        @Nullable
        Failure reserve() {
            if (!JavaRequests.isWaitingForEvents(request)) {
                int size = request instanceof ClientRequest.Get get ? get.key().bytes().length : frameBytes;
                smallBytes = bytes > 0 ? 0 : size;
                addToPipeline(smallBytes);
                return null;
            }
            long size = (long) POLL_OVERHEAD_BYTES + frameBytes;
            Failure rejection = stateMemory.add(size);
            pollBytes = rejection == null ? size : 0;
            return rejection;
        }

        @Override
        public boolean isClientWaiting() {
            return false;
        }

        @Override
        public boolean mayBeQueued() {
            return false;
        }

        @Override
        public WaitRecorder waits() {
            return this;
        }

        @Override
        public void accept(ClientReply response) {
            inFlight--;
            inFlightBytes -= bytes;
            addToPipeline(-smallBytes);
            stateMemory.release(pollBytes);

            leases.onReply(request, response, description);
            long elapsedNanos = System.nanoTime() - arrivalNanos;
            memory.releaseCompleted(bytes, elapsedNanos);
            ClientReply finalReply = toFinalReply.apply(response);
            if (finalReply == null) {
                return;
            }
            if (slowLog.isSlow(queuedNanos + elapsedNanos) && !JavaRequests.isLongPoll(request)) {
                logIfSlow(times(elapsedNanos).afterQueueing(queuedNanos));
            }
            reply(finalReply);
        }

        private void logIfSlow(RequestTimes times) {
            if (slowLog.isSlow(times.nanos())) {
                SlowRequest.Client client = new SlowRequest.Client(
                        Addresses.text(channel.remoteAddress()), user == null ? null : user.name(), clientName);
                slowLog.add(JavaRequests.describe(request, client), times);
            }
        }
    }

    /** Returns a reply that the client can decode, although the cluster may have a newer version than its protocol. */
    private ClientReply inClientProtocol(ClientReply reply) {
        if (protocol == Protocol7.VERSION) {
            return Protocol7.translate(withoutReadLeaseSetting(reply));
        }
        return reply instanceof ClientReply.RingReply m && m.sinceVersion() > protocol
                ? new ClientReply.RingReply(
                        m.id(), m.epoch(), m.ring().withVersion(protocol), m.wallMillis(), m.leadMillis())
                : reply;
    }

    /** Turns read leases on in a list of caches, because protocol 7 cannot express that they are off. */
    private static ClientReply withoutReadLeaseSetting(ClientReply reply) {
        return reply instanceof ClientReply.CachesReply m
                ? new ClientReply.CachesReply(
                        m.id(),
                        m.epoch(),
                        m.caches().stream()
                                .map(cache -> cache.withReadLeases(true))
                                .toList())
                : reply;
    }

    private void reply(ClientReply response) {
        if (!outbox.send(inClientProtocol(response)) && channel.isActive()) {
            LOG.info("closing {}: the client is not reading its replies", channel.remoteAddress());
            channel.close();
        }
    }
}
