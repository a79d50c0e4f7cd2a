package io.murmur.testsupport;

import io.murmur.client.MurmurClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.util.List;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

/**
 * A cluster of one node in a container, for tests with Testcontainers 2, which the application adds itself. Its data is deleted when it stops.
 *
 * <p>A node tells its clients its own address. So the node has the same ports inside the container as outside, and names the Docker host. The ports are two that are free on
 * this machine.
 *
 * <pre>{@code
 * try (MurmurContainer murmur = new MurmurContainer("murmur:local")) {
 *     murmur.start();
 *     try (MurmurClient client = murmur.client()) {
 *         ...
 *     }
 * }
 * }</pre>
 */
public final class MurmurContainer extends GenericContainer<MurmurContainer> {

    private static final int HTTP_PORT = 8101;

    private int port;
    private int redisPort;

    /**
     * Makes a container that is not started yet. Settings of the node are its environment, as {@code withEnv("MURMUR_LIMITS_MAX_VALUE_BYTES", "64KiB")}.
     *
     * @param image of Murmur, as {@code murmur:local}, which {@code docker/image} makes
     */
    public MurmurContainer(String image) {
        super(image);
        withEnv("MURMUR_SHARDS", "1");
        withEnv("MURMUR_PARTITIONS", "16");
        withEnv("MURMUR_STORAGE_FREE_DISK_FLOOR", "0");
        withEnv("MURMUR_STORAGE_ROW_CACHE_BYTES", "16MiB");
        withExposedPorts(HTTP_PORT);
        waitingFor(Wait.forHttp("/health/ready").forPort(HTTP_PORT));
    }

    @Override
    protected void configure() {
        try (ServerSocket one = new ServerSocket(0);
                ServerSocket other = new ServerSocket(0)) {
            port = one.getLocalPort();
            redisPort = other.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        setPortBindings(List.of(port + ":" + port, redisPort + ":" + redisPort));
        withEnv("MURMUR_ADVERTISED_HOST", getHost());
        withEnv("MURMUR_PORT", Integer.toString(port));
        withEnv("MURMUR_RESP_PORT", Integer.toString(redisPort));
    }

    /** Returns where clients find the started node, as {@code host:port}. */
    public String address() {
        return getHost() + ":" + port;
    }

    /** Returns the started node's port for Redis clients, on {@link #getHost()}. */
    public int redisPort() {
        return redisPort;
    }

    /** Returns a new client of the started node, to be closed by the caller. */
    public MurmurClient client() {
        return MurmurClient.builder().seed(address()).build();
    }
}
