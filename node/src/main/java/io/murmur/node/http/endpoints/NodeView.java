package io.murmur.node.http.endpoints;

import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.control.CacheAdmin;
import io.murmur.node.control.ControlLoop;
import io.murmur.node.control.Health;
import io.murmur.node.control.Readiness;
import io.murmur.node.http.HttpServer;
import io.murmur.node.http.HttpStatusException;
import io.murmur.node.inspect.ClusterHistory;
import io.murmur.node.inspect.ClusterInspector;
import io.murmur.node.inspect.Diagnosis;
import io.murmur.node.net.PeerTraffic;
import io.murmur.node.net.Server;
import io.murmur.node.net.ShardLinks;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.server.RespServer;
import io.murmur.security.Security;
import io.murmur.storage.ReplicaStore;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a running node that the HTTP endpoints use. The node implements this interface, so the endpoints do not
 * depend on the class that creates them. Thread-safe.
 */
public interface NodeView {

    /** Returns the configuration that the node was started with. */
    NodeConfiguration configuration();

    /** Returns the node's id. */
    NodeId self();

    /** Returns the node's clock. */
    Clock clock();

    /** Returns the engine, which runs the protocols. */
    Engine engine();

    /** Returns the engine's shards, in index order. */
    List<EngineShard> shards();

    /** Returns the number of threads that currently run the shards. */
    int shardThreads();

    /** Returns the index of the shard that owns a slot. */
    int shardOfSlot(int slot);

    /** Returns the local storage. */
    ReplicaStore store();

    /** Returns the current ring, or null if the cluster has not formed yet. */
    @Nullable
    Ring ringIfFormed();

    /** Returns the current cache definitions. */
    Caches caches();

    /** Returns the service that creates, changes and drops caches. */
    CacheAdmin cacheAdmin();

    /** Returns the control loop, which runs gossip and ring changes. */
    ControlLoop control();

    /** Returns the service that asks all nodes a question. */
    ClusterInspector inspector();

    /** Returns the log of the slow requests that this node has coordinated. */
    SlowLog slowLog();

    /** Returns the readiness check. */
    Readiness readiness();

    /** Returns the cluster's recent load and events. */
    ClusterHistory history();

    /** Returns the certificates and users, or null if security is off. */
    @Nullable
    Security security();

    /** Returns the server for Java clients and other nodes. */
    Server server();

    /** Returns the shards' outgoing connections to other nodes. */
    ShardLinks shardLinks();

    /** Returns the counters of the messages for other nodes. */
    PeerTraffic peerTraffic();

    /** Returns the HTTP server. */
    HttpServer http();

    /** Returns the bound HTTP port. */
    int httpPort();

    /** Returns the server for Redis clients, or null if it is disabled. */
    @Nullable
    RespServer respServer();

    /** Returns the bound port for Redis clients, or 0 if that server is disabled. */
    int respPort();

    /** Returns the event loop that serves HTTP. */
    EventLoop httpLoop();

    /** Returns the worker thread that renders HTTP responses and performs their blocking I/O off the event loops. */
    Executor httpWorker();

    /**
     * Returns the current ring.
     *
     * @throws HttpStatusException if the cluster has not formed yet
     */
    default Ring requireRing() throws HttpStatusException {
        Ring ring = ringIfFormed();
        if (ring == null) {
            throw HttpStatusException.unavailable("there is no ring yet");
        }
        return ring;
    }

    /** Determines what needs an operator's attention. The future completes on the worker thread. */
    default CompletableFuture<Diagnosis> diagnose(ClusterView view) {
        return readiness().health(health -> diagnose(view, health));
    }

    /** Determines what needs an operator's attention. Do not call it on an event loop. */
    default Diagnosis diagnose(ClusterView view, Health health) {
        String conflict = server().clusterCheck().conflict();
        String problem = conflict == null ? health.notReadyReason() : conflict;
        return Diagnosis.of(
                view, new Diagnosis.Observer(self(), problem, health.missingQuorum(), health::toleratedFailures));
    }
}
