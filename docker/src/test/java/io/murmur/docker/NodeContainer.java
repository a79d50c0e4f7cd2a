package io.murmur.docker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ContainerNetwork;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.Container;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;

/** A node's container, attached to its zone's network and to the inter-zone network. Its name resolves on both. */
final class NodeContainer extends GenericContainer<NodeContainer> {

    static final int PORT = 7101;
    static final int HTTP_PORT = 8101;

    private static final long MEMORY_BYTES = 768L << 20;
    private static final Duration HTTP_TIMEOUT = Duration.ofSeconds(3);
    private static final int STOP_SECONDS = 30;
    private static final HttpClient HTTP =
            HttpClient.newBuilder().connectTimeout(HTTP_TIMEOUT).build();
    private static final ObjectMapper JSON = new ObjectMapper();

    private final String name;
    private final Network zone;
    private final Network interzone;

    NodeContainer(String image, String name, Network zone, Network interzone, Map<String, String> environment) {
        super(image);
        this.name = name;
        this.zone = zone;
        this.interzone = interzone;
        withNetwork(interzone).withNetworkAliases(name).withEnv(environment).withCreateContainerCmdModifier(create -> {
            create.withHostName(name);
            Objects.requireNonNull(create.getHostConfig()).withMemory(MEMORY_BYTES);
        });
    }

    @Override
    protected void containerIsCreated(String id) {
        connect(id, zone);
    }

    private void connect(String id, Network network) {
        dockerClient
                .connectToNetworkCmd()
                .withContainerId(id)
                .withNetworkId(network.getId())
                .withContainerNetwork(new ContainerNetwork().withAliases(name))
                .exec();
    }

    String name() {
        return name;
    }

    /** Disconnects the node from the inter-zone network. */
    void cutOff() {
        dockerClient
                .disconnectFromNetworkCmd()
                .withContainerId(getContainerId())
                .withNetworkId(interzone.getId())
                .exec();
    }

    /** Reconnects the node to the inter-zone network, possibly with a new address. */
    void reconnect() {
        connect(getContainerId(), interzone);
    }

    /** Kills the node with SIGKILL. */
    void killNow() {
        dockerClient.killContainerCmd(getContainerId()).exec();
    }

    /** Sends SIGTERM and waits for the node to exit. */
    void stopGracefully() {
        dockerClient
                .stopContainerCmd(getContainerId())
                .withTimeout(STOP_SECONDS)
                .exec();
    }

    void startAgain() {
        dockerClient.startContainerCmd(getContainerId()).exec();
    }

    /** Freezes the container's processes, like SIGSTOP. */
    void pause() {
        dockerClient.pauseContainerCmd(getContainerId()).exec();
    }

    void unpause() {
        dockerClient.unpauseContainerCmd(getContainerId()).exec();
    }

    InspectContainerResponse.ContainerState state() {
        return getCurrentContainerInfo().getState();
    }

    /** Returns the address on the inter-zone network, or null while disconnected. */
    @Nullable
    String interzoneAddress() {
        return address(interzone);
    }

    /** Returns the address on the zone's network. */
    String zoneAddress() {
        return Objects.requireNonNull(address(zone), () -> name + " is not running");
    }

    private @Nullable String address(Network network) {
        return getCurrentContainerInfo().getNetworkSettings().getNetworks().values().stream()
                .filter(each -> network.getId().equals(each.getNetworkID()))
                .map(ContainerNetwork::getIpAddress)
                .filter(address -> address != null && !address.isEmpty())
                .findFirst()
                .orElse(null);
    }

    /** Runs {@code murmur ...} in the container. */
    Container.ExecResult murmur(List<String> arguments) {
        List<String> command = new ArrayList<>(List.of("murmur"));
        command.addAll(arguments);
        try {
            return execInContainer(command.toArray(new String[0]));
        } catch (IOException e) {
            throw new AssertionError(name + " cannot run " + command, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Returns a command line that runs a host command in this container's network namespace. */
    List<String> inNetworkNamespace(String... command) {
        List<String> whole = new ArrayList<>(List.of("nsenter", "--net=/proc/" + state().getPidLong() + "/ns/net"));
        whole.addAll(List.of(command));
        return whole;
    }

    /** Sends an HTTP GET over the zone's network, which stays up during a network partition. */
    Response get(String path) throws IOException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + zoneAddress() + ":" + HTTP_PORT + path))
                .timeout(HTTP_TIMEOUT)
                .build();
        try {
            HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
            return new Response(response.statusCode(), response.body());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    record Response(int status, String body) {}

    /** Fetches a JSON endpoint. Returns Jackson's missing node if the request fails. */
    JsonNode getJson(String path) {
        try {
            Response response = get(path);
            return response.status() == 200 ? JSON.readTree(response.body()) : JSON.missingNode();
        } catch (IOException | RuntimeException e) {
            return JSON.missingNode();
        }
    }

    boolean isReady() {
        return getJson("/health/cluster").path("status").asText().equals("available");
    }

    /** Returns another node's state as this node sees it, such as {@code alive} or {@code dead}; empty if unknown. */
    String stateOf(String nodeName) {
        for (JsonNode line : getJson("/cluster").path("nodes")) {
            if (line.path("name").asText().equals(nodeName)) {
                return line.path("state").asText();
            }
        }
        return "";
    }
}
