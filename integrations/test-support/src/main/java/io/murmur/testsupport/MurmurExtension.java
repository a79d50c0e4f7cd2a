package io.murmur.testsupport;

import io.murmur.client.MurmurClient;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A JUnit Jupiter extension that runs an {@link EmbeddedCluster} for the tests of one class. It supplies parameters of
 * the types {@link MurmurClient} and {@link EmbeddedCluster}, and closes both at the end. The tests share their data.
 * The nodes that a test has stopped are restarted before the next one.
 *
 * <p>It needs JUnit 5.13 or later. Use it with {@code @ExtendWith} for one node, or in a static field with
 * {@code @RegisterExtension}.
 */
public final class MurmurExtension implements BeforeAllCallback, BeforeEachCallback, ParameterResolver {

    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(MurmurExtension.class);

    private final int size;
    private @Nullable EmbeddedCluster cluster;
    private @Nullable MurmurClient client;

    /** Creates an extension with one node. */
    public MurmurExtension() {
        this(1);
    }

    /** Creates an extension with a number of nodes. Three survive the loss of one. */
    public MurmurExtension(int nodes) {
        this.size = nodes;
    }

    /** Returns the cluster, which starts at the first call. */
    public synchronized EmbeddedCluster cluster() {
        if (cluster == null) {
            cluster = EmbeddedCluster.start(size, Map.of());
        }
        return cluster;
    }

    /** Returns the client that the tests share. */
    public synchronized MurmurClient client() {
        if (client == null) {
            client = cluster().client();
        }
        return client;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        // A nested class finds the entry of its enclosing class, which closes it.
        ExtensionContext.Store store = context.getStore(NAMESPACE);
        if (store.get(this) == null) {
            store.put(this, (AutoCloseable) this::close);
        }
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        if (context.getStore(NAMESPACE).get(this) == null) {
            throw new ExtensionConfigurationException("register MurmurExtension on the class, or in a static field");
        }
        cluster().restartStopped();
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == MurmurClient.class || type == EmbeddedCluster.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == MurmurClient.class ? client() : cluster();
    }

    private synchronized void close() {
        if (client != null) {
            client.close();
            client = null;
        }
        if (cluster != null) {
            cluster.close();
            cluster = null;
        }
    }
}
