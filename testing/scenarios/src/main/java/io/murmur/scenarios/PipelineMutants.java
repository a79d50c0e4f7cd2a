package io.murmur.scenarios;

import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.redis.backend.DataBackend;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.ServerMode;
import io.murmur.scenarios.redis.ForwardingDataBackend;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.SnapshotRead;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Mutants of the order in which the commands of a Redis connection take effect. */
final class PipelineMutants {

    /** The standalone port orders only the commands of each slot, as the cluster port does. */
    static final Mutant ORDER_ONLY_WITHIN_SLOTS = new Mutant(Scenario.REDIS_HEALTHY, new Mutation() {
        @Override
        public ServerMode mutateServerMode(ServerMode mode) {
            return ServerMode.CLUSTER;
        }
    });

    /** Pipelined reads return their first results without proof of a snapshot. {@code MGET} is correct. */
    static final Mutant TRUST_PIPELINED_READS = new Mutant(Scenario.REDIS_HEALTHY, new Mutation() {
        @Override
        public DataBackend mutateDataBackend(DataBackend data) {
            return new UnprovenReads(data);
        }
    });

    /** After a write has failed, the later writes of its packet still run. */
    static final Mutant CONTINUE_AFTER_FAILED_WRITE = new Mutant(Scenario.REDIS, new Mutation() {
        @Override
        public boolean pacesCommands() {
            return true;
        }
    });

    private PipelineMutants() {}

    /** Hides a snapshot from the engine, which then cannot report unproven results to it. */
    private static final class UnprovenReads extends ForwardingDataBackend {
        private final Map<Requester, Requester> clients = new HashMap<>();

        UnprovenReads(DataBackend data) {
            super(data);
        }

        @Override
        public SnapshotRead startSnapshotRead(int keys, Requester client, long wallMillis) {
            SnapshotRead snapshot = super.startSnapshotRead(keys, client, wallMillis);
            if (!(client instanceof CommandCall call && call.request().is(0, "mget"))) {
                clients.put(snapshot, client);
            }
            return snapshot;
        }

        @Override
        public void call(
                ClientRequest request,
                long sinceNanos,
                Requester requester,
                Executor callerLoop,
                Consumer<ClientReply> callback) {
            super.call(request, sinceNanos, clients.getOrDefault(requester, requester), callerLoop, callback);
        }
    }
}
