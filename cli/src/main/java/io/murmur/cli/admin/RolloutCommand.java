package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.cli.admin.RolloutPlan.Phase;
import io.murmur.cli.admin.RolloutPlan.Pod;
import io.murmur.cli.admin.RolloutPlan.Zone;
import io.murmur.cli.common.Subcommand;
import io.murmur.node.http.api.ClusterStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur rollout}: observes the pods of a cluster and runs the steps of a {@link RolloutPlan}. */
@Command(
        name = "rollout",
        description = {
            "Scale and restart the pods of a cluster in Kubernetes.",
            "",
            "The Helm chart runs this command in a Job. It creates the cluster once, adds missing nodes,"
                    + " decommissions surplus ones, and"
                    + " restarts outdated pods one at a time. It waits for as long as the next step is unsafe."
        },
        footer = {"", "Example: ./murmur rollout --domain murmur-nodes.default.svc --state murmur-rollout murmur-a=3"})
public final class RolloutCommand extends Subcommand {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);
    /** The time that a new container gets to start joining the ring. */
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(2);

    /**
     * The time that clients get to resolve, connect and log in to a restarted node before the next one stops. A client that
     * is still connecting may not refresh its slot map, and would miss the next node's shutdown.
     */
    private static final Duration MIN_READY_TIME = Duration.ofSeconds(30);

    private static final String CREATED_KEY = "cluster-created";

    @Mixin
    private AdminHttpClient nodes = new AdminHttpClient();

    @Option(names = "--domain", required = true, paramLabel = "DOMAIN", description = "the DNS domain of the pods")
    private String domain = "";

    @Option(
            names = "--state",
            required = true,
            paramLabel = "CONFIGMAP",
            description = "the ConfigMap that records that the cluster has been created")
    private String state = "";

    @Option(names = "--allow-downtime", description = "restart a node even if that makes keys unavailable")
    private boolean allowsDowntime;

    @Parameters(arity = "1..*", paramLabel = "STATEFULSET=NODES", description = "the desired size of each StatefulSet")
    private Map<String, Integer> sizes = new LinkedHashMap<>();

    private final Set<String> messages = new HashSet<>();
    private Set<String> previousMessages = Set.of();

    @Override
    public Integer call() throws IOException, InterruptedException {
        KubernetesApi kubernetes = new KubernetesApi();
        while (true) {
            try {
                if (runStep(kubernetes)) {
                    return 0;
                }
            } catch (KubernetesApi.DeniedException e) {
                throw e;
            } catch (IOException e) {
                report("waiting: " + e.getMessage());
            }
            previousMessages = Set.copyOf(messages);
            messages.clear();
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /** Runs the next step, and returns whether the rollout is complete. */
    private boolean runStep(KubernetesApi kubernetes) throws IOException, InterruptedException {
        List<Zone> zones = new ArrayList<>();
        for (Map.Entry<String, Integer> size : sizes.entrySet()) {
            zones.add(new Zone(size.getKey(), size.getValue(), observePods(kubernetes, size.getKey())));
        }
        boolean hasHadCluster = kubernetes.configMap(state).path("data").has(CREATED_KEY);
        RolloutPlan plan = new RolloutPlan(zones, allowsDowntime, hasHadCluster);
        if (plan.hasCluster() && !hasHadCluster) {
            kubernetes.putInConfigMap(state, CREATED_KEY, "true");
        }
        RolloutPlan.RolloutStep step = plan.next();
        switch (step) {
            case RolloutPlan.Scale(String statefulSet, int replicas) -> {
                kubernetes.scale(statefulSet, replicas);
                report("scaling " + statefulSet + " to " + replicas);
            }
            case RolloutPlan.CreateCluster(String seed) -> {
                String reason = nodes.createCluster(address(seed));
                report("creating the cluster" + (reason == null ? "" : ": " + reason));
            }
            case RolloutPlan.Decommission(String node) -> {
                nodes.change(
                        address(zones.getFirst().pods().getFirst().name()),
                        AdminHttpClient.changeRequest("leave").put("node", node));
                report("decommissioning " + node);
            }
            case RolloutPlan.Restart(String pod, String uid) -> {
                kubernetes.evict(pod, uid);
                report("restarting " + pod);
            }
            case RolloutPlan.Wait(String reason) -> report("waiting: " + reason);
            case RolloutPlan.Done() -> report("all nodes are ready and up to date");
        }
        return step instanceof RolloutPlan.Done;
    }

    private List<Pod> observePods(KubernetesApi kubernetes, String name) throws IOException, InterruptedException {
        JsonNode set = kubernetes.statefulSet(name);
        int replicas = set.at("/spec/replicas").asInt();
        if (set.at("/status/observedGeneration").asLong(-1)
                        < set.at("/metadata/generation").asLong()
                || set.at("/status/replicas").asInt() > replicas) {
            throw new IOException("Kubernetes is still updating the StatefulSet " + name);
        }
        String revision = set.at("/status/updateRevision").asText();
        List<Pod> pods = new ArrayList<>();
        for (int ordinal = 0; ordinal < replicas; ordinal++) {
            String pod = name + "-" + ordinal;
            pods.add(observe(pod, kubernetes.pod(pod), revision));
        }
        return pods;
    }

    private Pod observe(String name, JsonNode pod, String revision) throws InterruptedException {
        JsonNode container = find(pod.at("/status/containerStatuses"), "name", "murmur");
        JsonNode startedAt = container.at("/state/running/startedAt");
        boolean isNew = !startedAt.isTextual()
                || Instant.parse(startedAt.asText()).plus(JOIN_TIMEOUT).isAfter(Instant.now());
        boolean isOutdated = !pod.at("/metadata/labels/controller-revision-hash")
                .asText(revision)
                .equals(revision);
        Phase phase = phase(pod, container);
        nodes.setPlaintext(address(name), isProbedInPlaintext(pod));
        ClusterStatus view = null;
        String stopProblem = "it does not respond";
        if (phase == Phase.READY || phase == Phase.UNREADY) {
            try {
                // The health check needs no token, so pods that have an earlier token can still be restarted.
                stopProblem = nodes.stopProblem(address(name));
                view = nodes.cluster(address(name));
            } catch (IOException e) {
                // While a pod starts, DNS may still return its previous address.
                if (phase == Phase.READY || !isNew) {
                    report("cannot query " + name + ": " + e.getMessage());
                }
            }
        }
        if (stopProblem == null && isRecentlyReady(pod, Instant.now())) {
            stopProblem = "clients may still be connecting to it";
        }
        return new Pod(name, pod.at("/metadata/uid").asText(), phase, isOutdated, isNew, view, stopProblem);
    }

    /**
     * Returns whether a pod serves plain HTTP, as outdated ones do while security is being turned on. The answer comes
     * from Kubernetes, so an attacker in the network cannot force plaintext.
     */
    static boolean isProbedInPlaintext(JsonNode pod) {
        return find(pod.at("/spec/containers"), "name", "murmur")
                .at("/readinessProbe/httpGet/scheme")
                .asText()
                .equals("HTTP");
    }

    /** Returns whether a pod has become ready within the last {@link #MIN_READY_TIME}. */
    static boolean isRecentlyReady(JsonNode pod, Instant now) {
        JsonNode ready = find(pod.at("/status/conditions"), "type", "Ready");
        JsonNode since = ready.path("lastTransitionTime");
        return ready.path("status").asText().equals("True")
                && since.isTextual()
                && Instant.parse(since.asText()).plus(MIN_READY_TIME).isAfter(now);
    }

    private static Phase phase(JsonNode pod, JsonNode container) {
        if (pod.path("metadata").hasNonNull("deletionTimestamp")) {
            return Phase.TERMINATING;
        }
        if (find(pod.at("/status/conditions"), "type", "Ready")
                .path("status")
                .asText()
                .equals("True")) {
            return Phase.READY;
        }
        return container.path("started").asBoolean() ? Phase.UNREADY : Phase.DOWN;
    }

    private static JsonNode find(JsonNode array, String field, String value) {
        return array.valueStream()
                .filter(element -> element.path(field).asText().equals(value))
                .findFirst()
                .orElse(AdminHttpClient.JSON.missingNode());
    }

    private String address(String pod) {
        return pod + "." + domain + ":8101";
    }

    /** Prints a message, unless the previous poll had it too. */
    private void report(String message) {
        if (messages.add(message) && !previousMessages.contains(message)) {
            out().println(message);
        }
    }
}
