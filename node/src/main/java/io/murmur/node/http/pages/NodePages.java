package io.murmur.node.http.pages;

import io.murmur.node.Node;
import io.murmur.node.http.Routes;
import io.murmur.node.http.dashboard.DashboardFiles;
import io.murmur.node.http.dashboard.DashboardPages;

/** All pages of a node. */
public final class NodePages {

    private NodePages() {}

    public static Routes of(Node node) {
        return new Routes()
                .add(new HealthPages(node))
                .add(new ClusterPages(node))
                .add(new CachePages(node))
                .add(new FeedPages(node))
                .add(new RepairPages(node))
                .add(new BackupPages(node))
                .add(new RequestPages(node))
                .add(new MetricsPages(node))
                .add(new DashboardFiles())
                .add(new DashboardPages(node, node.httpLoop(), DashboardPages.TICK))
                .add(new ConfigPages(node))
                .add(new ConnectionPages(node))
                .add(new ProcessPages(node.pageThread(), System::nanoTime));
    }
}
