package io.murmur.node;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Shares one {@link TestCluster} among the tests of a class. Register it in a static field with
 * {@code @RegisterExtension}.
 *
 * <p>Tests do not depend on their order: each one finds the configured caches empty, and no other caches except those
 * of {@link #newCache}. The cluster is replaced after a test that fails, stops or adds a node, changes the settings of
 * a configured cache, or is annotated with {@link OwnCluster}.
 */
public final class SharedCluster implements BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    private final Map<String, String> settings;
    private final String[] names;
    private final Set<String> uniqueCaches = new HashSet<>();
    private @Nullable Running running;

    /** A started cluster, with the nodes and the cache settings that it had at its start. */
    private record Running(TestCluster cluster, Path folder, List<Node> nodes, List<?> caches) {

        boolean isUnchanged() {
            return cluster.nodes().equals(nodes)
                    && nodes.getFirst().caches().all().containsAll(caches);
        }
    }

    public SharedCluster(String... names) {
        this(Map.of(), names);
    }

    public SharedCluster(Map<String, String> settings, String... names) {
        this.settings = settings;
        this.names = names.clone();
    }

    /** Returns the cluster, and starts it if necessary. The caller does not close it. */
    public TestCluster get() throws IOException, InterruptedException {
        if (running == null) {

            Path folder = Files.createTempDirectory("murmur-cluster");
            TestCluster cluster = TestCluster.started(folder, settings, names);
            running = new Running(
                    cluster,
                    folder,
                    cluster.nodes(),
                    List.copyOf(cluster.node(names[0]).caches().all()));
            emptyCaches(cluster.node(names[0]));
        }
        return running.cluster();
    }

    /** Creates a cache with a name that no earlier test has used, and returns the name. */
    public String newCache() throws IOException, InterruptedException {
        String name = "cache-" + (uniqueCaches.size() + 1);
        uniqueCaches.add(name);
        get().node(names[0]).cacheAdmin().create(name, List.of()).join();
        return name;
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        if (hasOwnCluster(context)) {
            discard();
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        if (running == null) {
            return;
        }
        if (context.getExecutionException().isPresent() || hasOwnCluster(context) || !running.isUnchanged()) {
            discard();
        } else {
            emptyCaches(running.nodes().getFirst());
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        discard();
    }

    private static boolean hasOwnCluster(ExtensionContext context) {
        return context.getRequiredTestMethod().isAnnotationPresent(OwnCluster.class);
    }

    private void emptyCaches(Node node) {
        for (String cache : List.copyOf(node.caches().names())) {
            if (node.caches().isConfigured(cache)) {
                node.cacheAdmin().clear(cache).join();
            } else if (!uniqueCaches.contains(cache)) {
                node.cacheAdmin().drop(cache).join();
            }
        }
    }

    private void discard() throws IOException {
        Running discarded = running;
        running = null;
        if (discarded != null) {
            discarded.cluster().close();
            MoreFiles.deleteRecursively(discarded.folder(), RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }
}
