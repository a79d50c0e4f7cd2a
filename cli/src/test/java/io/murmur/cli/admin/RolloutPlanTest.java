package io.murmur.cli.admin;

import static io.murmur.cli.admin.RolloutPlan.Phase.DOWN;
import static io.murmur.cli.admin.RolloutPlan.Phase.READY;
import static io.murmur.cli.admin.RolloutPlan.Phase.TERMINATING;
import static io.murmur.cli.admin.RolloutPlan.Phase.UNREADY;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.cli.admin.RolloutPlan.Decommission;
import io.murmur.cli.admin.RolloutPlan.Done;
import io.murmur.cli.admin.RolloutPlan.Phase;
import io.murmur.cli.admin.RolloutPlan.Pod;
import io.murmur.cli.admin.RolloutPlan.Restart;
import io.murmur.cli.admin.RolloutPlan.Scale;
import io.murmur.cli.admin.RolloutPlan.Wait;
import io.murmur.cli.admin.RolloutPlan.Zone;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.ClusterStatus;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Each test starts from a healthy cluster with one node in each of the zones a, b and c. */
class RolloutPlanTest {

    private final Map<String, Phase> phases = new TreeMap<>(Map.of("a-0", READY, "b-0", READY, "c-0", READY));
    private final Map<String, String> roles = new HashMap<>(Map.of("a-0", "member", "b-0", "member", "c-0", "member"));
    private Set<String> outdated = Set.of();
    private Set<String> unsafe = Set.of();
    private Set<String> silent = Set.of();
    private Set<String> behind = Set.of();
    private Set<String> young = Set.of();
    private int desiredInA = 1;
    private int replicas = 3;
    private boolean allowsDowntime;
    private boolean hasHadCluster = true;
    private Set<String> empty = Set.of();

    @Test
    void createsAClusterOnlyOnceAndOnlyIfEveryPodIsEmpty() throws IOException {
        phases.replaceAll((pod, phase) -> UNREADY);
        young = empty = phases.keySet();
        assertThat(next()).isInstanceOf(Wait.class).asString().contains("kubectl exec a-0 -- murmur ring create");

        hasHadCluster = false;
        assertThat(next()).isEqualTo(new RolloutPlan.CreateCluster("a-0"));

        silent = Set.of("c-0");
        assertThat(next()).isEqualTo(new Wait("a-0 is not ready"));

        silent = Set.of();
        empty = Set.of("a-0", "b-0");
        assertThat(next()).isEqualTo(new Wait("a-0 is not ready"));
    }

    @Test
    void restartsOnePodAtATimeAcrossZones() throws IOException {
        outdated = Set.of("a-0", "b-0", "c-0");
        assertThat(next()).isEqualTo(new Restart("a-0", "uid"));
        for (Phase phase : List.of(TERMINATING, DOWN, UNREADY)) {
            phases.put("a-0", phase);
            assertThat(next()).isEqualTo(new Wait("a-0 is not ready"));
            outdated = Set.of("b-0", "c-0");
        }
        phases.put("a-0", READY);
        assertThat(next()).isEqualTo(new Restart("b-0", "uid"));
        outdated = Set.of();
        assertThat(next()).isEqualTo(new Done());
    }

    @Test
    void waitsUntilEveryNodeHasReconnectedUnlessDowntimeIsAllowed() throws IOException {
        outdated = Set.of("b-0", "c-0");
        unsafe = Set.of("c-0");
        assertThat(next()).isEqualTo(new Wait("c-0 is not safe to stop: no quorum"));
        allowsDowntime = true;
        assertThat(next()).isEqualTo(new Restart("b-0", "uid"));
    }

    @Test
    void givesClientsThirtySecondsToConnectToARestartedPod() throws IOException {
        Instant ready = Instant.parse("2026-01-01T00:00:00Z");
        JsonNode pod = AdminHttpClient.JSON.readTree("""
                {"status": {"conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "%s"}]}}
                """.formatted(ready));

        assertThat(RolloutCommand.isRecentlyReady(pod, ready.plusSeconds(29))).isTrue();
        assertThat(RolloutCommand.isRecentlyReady(pod, ready.plusSeconds(30))).isFalse();
    }

    @Test
    void replacesABrokenPodFirst() throws IOException {
        outdated = unsafe = phases.keySet();
        for (Phase phase : List.of(DOWN, UNREADY)) {
            phases.put("c-0", phase);
            assertThat(next()).isEqualTo(new Restart("c-0", "uid"));
        }
    }

    @Test
    void treatsSeveralUnreadyMembersAsReplicas() throws IOException {
        outdated = unsafe = phases.keySet();
        phases.replaceAll((pod, phase) -> UNREADY);
        assertThat(next()).isInstanceOf(Wait.class);
        unsafe = Set.of();
        assertThat(next()).isEqualTo(new Restart("a-0", "uid"));
        phases.put("b-0", TERMINATING);
        assertThat(next()).isEqualTo(new Wait("b-0 is not ready"));
    }

    @Test
    void stopsASurplusNodeOnlyAfterAllNodesKnowThatItLeft() throws IOException {
        phases.put("a-1", READY);
        roles.put("a-1", "member");
        assertThat(next()).isEqualTo(new Decommission("a-1"));
        roles.put("a-1", "leaving");
        assertThat(next()).isEqualTo(new Wait("a node leaves"));
        roles.put("a-1", "none");
        behind = Set.of("c-0");
        assertThat(next()).isEqualTo(new Wait("c-0 has not received the newest ring"));
        behind = Set.of();
        assertThat(next()).isEqualTo(new Scale("a", 1));
    }

    @Test
    void doesNotScaleDownWhileARemainingNodeIsSilentOrDown() throws IOException {
        phases.put("a-1", READY);
        silent = Set.of("b-0");
        assertThat(next()).isEqualTo(new Wait("b-0 has not reported its ring"));
        phases.put("b-0", DOWN);
        assertThat(next()).isEqualTo(new Wait("b-0 is not ready"));
    }

    @Test
    void removesASurplusPodThatNeverStarted() throws IOException {
        phases.put("a-1", DOWN);
        assertThat(next()).isEqualTo(new Scale("a", 1));
    }

    @Test
    void restoresMembersThatWereStoppedWithoutLeaving() throws IOException {
        roles.put("a-2", "member");
        roles.put("a-other-7", "member");
        assertThat(next()).isEqualTo(new Scale("a", 3));
    }

    @Test
    void replacesThePodOfADesiredNodeThatStaysOutsideTheRing() throws IOException {
        desiredInA = 2;
        assertThat(next()).isEqualTo(new Scale("a", 2));
        phases.put("a-1", UNREADY);
        young = Set.of("a-1");
        assertThat(next()).isEqualTo(new Wait("a-1 is not ready"));
        young = Set.of();
        assertThat(next()).isEqualTo(new Restart("a-1", "uid"));
    }

    @Test
    void doesNotScaleBelowTheReplicationFactorOfTheRing() throws IOException {
        phases.put("a-1", READY);
        roles.put("a-1", "member");
        replicas = 4;
        assertThat(next()).isInstanceOf(Wait.class).asString().contains("cannot hold 4 replicas");
    }

    @Test
    void keepsAnUnreadyPodWhileASurplusMemberIsDown() throws IOException {
        outdated = unsafe = phases.keySet();
        phases.put("c-0", UNREADY);
        phases.put("a-1", DOWN);
        roles.put("a-1", "member");
        assertThat(next()).isInstanceOf(Wait.class);
    }

    private RolloutPlan.RolloutStep next() throws IOException {
        List<Zone> zones = new ArrayList<>();
        for (String zone : List.of("a", "b", "c")) {
            List<Pod> pods = new ArrayList<>();
            for (Map.Entry<String, Phase> pod : phases.entrySet()) {
                if (pod.getKey().startsWith(zone)) {
                    pods.add(pod(pod.getKey(), pod.getValue()));
                }
            }
            zones.add(new Zone(zone, zone.equals("a") ? desiredInA : 1, pods));
        }
        return new RolloutPlan(zones, allowsDowntime, hasHadCluster).next();
    }

    private Pod pod(String name, Phase phase) throws IOException {
        int epoch = behind.contains(name) ? 1 : 2;
        ObjectNode json = AdminHttpClient.JSON.createObjectNode().put("epoch", empty.contains(name) ? 0 : epoch);
        ArrayNode nodes = json.put("replicas", replicas).putArray("nodes");
        roles.forEach((node, role) -> nodes.addObject().put("name", node).put("role", role));
        if (roles.containsValue("leaving")) {
            json.putObject("change").put("description", "a node leaves");
        }
        ClusterStatus view = phase == DOWN || silent.contains(name) ? null : ApiJson.read(json, ClusterStatus.class);
        String stopProblem = unsafe.contains(name) ? "no quorum" : null;
        return new Pod(name, "uid", phase, outdated.contains(name), young.contains(name), view, stopProblem);
    }
}
