package io.murmur.node.http.endpoints;

import io.murmur.node.http.Routes;

/** Builds the routes of a node's HTTP API. */
public final class NodeEndpoints {

    private NodeEndpoints() {}

    public static Routes of(NodeView node) {
        return new Routes()
                .add(new HealthEndpoints(node))
                .add(new ClusterEndpoints(node))
                .add(new CacheEndpoints(node))
                .add(new UserEndpoints(node))
                .add(new FeedEndpoints(node))
                .add(new KeyEndpoint(node))
                .add(new RepairEndpoints(node))
                .add(new BackupEndpoints(node))
                .add(new RequestEndpoints(node))
                .add(new InspectEndpoints(node.inspector()))
                .add(new Metrics(node))
                .add(new ConfigEndpoints(node))
                .add(new ConnectionEndpoints(node))
                .add(new ProcessEndpoints(node.httpWorker(), System::nanoTime));
    }
}
