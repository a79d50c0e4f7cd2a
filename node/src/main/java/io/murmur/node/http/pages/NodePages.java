package io.murmur.node.http.pages;

import io.murmur.node.http.Routes;

/** Builds the routes of a node's HTTP API. */
public final class NodePages {

    private NodePages() {}

    public static Routes of(NodeView node) {
        return new Routes()
                .add(new HealthPages(node))
                .add(new ClusterPages(node))
                .add(new CachePages(node))
                .add(new FeedPages(node))
                .add(new RepairPages(node))
                .add(new BackupPages(node))
                .add(new RequestPages(node))
                .add(new Metrics(node))
                .add(new ConfigPages(node))
                .add(new ConnectionPages(node))
                .add(new ProcessPages(node.pageThread(), System::nanoTime));
    }
}
