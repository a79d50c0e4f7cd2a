package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Calls the Kubernetes API from a pod, with the pod's service account and in its namespace. */
final class KubernetesApi {

    private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final HttpClient http;
    private final String statefulSets;
    private final String pods;
    private final String configMaps;

    /** Thrown if the service account lacks a permission or no longer exists, as after {@code helm uninstall}. */
    static final class DeniedException extends IOException {

        DeniedException(String message) {
            super(message);
        }
    }

    KubernetesApi() throws IOException {
        if (!Files.isDirectory(ACCOUNT)) {
            throw new IOException(ACCOUNT + " does not exist; this command runs only in the Job of the Helm chart");
        }
        String namespace = Files.readString(ACCOUNT.resolve("namespace")).strip();
        statefulSets = "https://kubernetes.default.svc/apis/apps/v1/namespaces/" + namespace + "/statefulsets/";
        String core = "https://kubernetes.default.svc/api/v1/namespaces/" + namespace;
        pods = core + "/pods/";
        configMaps = core + "/configmaps/";
        http = HttpClient.newBuilder()
                .sslContext(Tls.context(Pem.certificates(ACCOUNT.resolve("ca.crt"))))
                .build();
    }

    /** Returns a StatefulSet, or a missing node if it does not exist. */
    JsonNode statefulSet(String name) throws IOException, InterruptedException {
        return send("GET", statefulSets + name, "");
    }

    /** Returns a pod, or a missing node if it does not exist. */
    JsonNode pod(String name) throws IOException, InterruptedException {
        return send("GET", pods + name, "");
    }

    /** Returns a ConfigMap, or throws if it does not exist. */
    JsonNode configMap(String name) throws IOException, InterruptedException {
        JsonNode map = send("GET", configMaps + name, "");
        if (map.isMissingNode()) {
            throw new IOException("the ConfigMap " + name + " does not exist");
        }
        return map;
    }

    void putInConfigMap(String name, String key, String value) throws IOException, InterruptedException {
        ObjectNode patch = AdminHttpClient.JSON.createObjectNode();
        patch.putObject("data").put(key, value);
        send("PATCH", configMaps + name, patch.toString());
    }

    void scale(String statefulSet, int replicas) throws IOException, InterruptedException {
        send("PATCH", statefulSets + statefulSet + "/scale", "{\"spec\": {\"replicas\": " + replicas + "}}");
    }

    /**
     * Deletes a pod gracefully.
     *
     * @throws IOException if the disruption budget forbids it, or the pod no longer has this UID
     */
    void evict(String pod, String uid) throws IOException, InterruptedException {
        ObjectNode eviction = AdminHttpClient.JSON.createObjectNode();
        eviction.put("apiVersion", "policy/v1").put("kind", "Eviction");
        eviction.putObject("metadata").put("name", pod);
        eviction.putObject("deleteOptions").putObject("preconditions").put("uid", uid);
        send("POST", pods + pod + "/eviction", eviction.toString());
    }

    private JsonNode send(String method, String uri, String body) throws IOException, InterruptedException {
        // The kubelet rotates the token.
        String token = Files.readString(ACCOUNT.resolve("token")).strip();
        HttpRequest request = HttpRequest.newBuilder(URI.create(uri))
                .timeout(TIMEOUT)
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response;
        try {
            response = http.send(request, HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new IOException("no response from " + uri + ": " + e, e);
        }
        JsonNode json = AdminHttpClient.JSON.readTree(response.body());
        String error = method + " " + uri + " failed: " + json.path("message").asText();
        return switch (response.statusCode()) {
            case 200, 201 -> json;
            case 404 -> MissingNode.getInstance();
            case 401, 403 -> throw new DeniedException(error);
            default -> throw new IOException(error);
        };
    }
}
