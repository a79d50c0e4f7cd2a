package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.fixtures.Await;
import io.murmur.security.SecretHash;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes one release of the Helm chart through its life on a real Kubernetes, which docker/kubernetes starts. */
@Tag("kubernetes")
class KubernetesTest {

    private static final String IMAGE_TAG = System.getProperty("image.tag", "local");
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final String NODES = "--selector app.kubernetes.io/component=node";
    private static final String MURMUR = "kubectl exec murmur-b-0 -- murmur ";
    private static final String INSTALL = "install murmur chart --wait --set image.tag=" + IMAGE_TAG
            + ",resources.requests.cpu=50m,javaOptions=-XX:TieredStopAtLevel=1,config.partitions=64";
    private static final String UPGRADE = "upgrade murmur chart --reuse-values --set ";

    @Test
    @Timeout(value = 45, unit = TimeUnit.MINUTES)
    void installsUpgradesAndScalesWithoutAFailedRequest(@TempDir Path folder) throws IOException {
        install();

        CompletableFuture<Shell.Outcome> load = startLoad();
        upgradeReplacesEveryPodButNoMember();
        faultyUpgradeStopsAtOnePodAndRollsBack();
        replacesASeedThatLostItsVolume();
        scalesDownAndUpOnTheSameVolume();
        run("kubectl exec load -- touch /tmp/stop");
        System.out.println(load.join().orFail());

        refusesToDropAZoneThatHasNodes();
        reinstallsOnTheSameVolumesWithTls(folder);
    }

    @AfterEach
    void printLogsAndStop() {
        System.out.println(attempt("kubectl get pods --output wide").output());
        System.out.println(attempt("kubectl logs --prefix --tail 100 --selector app.kubernetes.io/name=murmur")
                .output());
        script("down").orFail();
    }

    private static void install() throws IOException {
        script("down").orFail();
        script("up").orFail();
        script("load murmur:" + IMAGE_TAG).orFail();
        run("kubectl run load --image murmur:" + IMAGE_TAG + " --command -- sleep infinity");
        run("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted");
        run("kubectl label nodes --all --overwrite topology.kubernetes.io/zone=east");

        helm(INSTALL + ",zones.a.topologyZone=east");

        assertThat(members()).containsOnlyKeys("murmur-a-0", "murmur-b-0", "murmur-c-0");
        run(MURMUR + "put greeting hello");
        assertThat(run("kubectl exec murmur-a-0 -- env")).contains("MURMUR_PORT_6379_TCP_ADDR=");
    }

    private static CompletableFuture<Shell.Outcome> startLoad() {
        run("kubectl wait --for condition=Ready pod/load --timeout 5m");
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (new File(entry)
                    .getName()
                    .matches("(murmur-fixtures|assertj|jedis|redis-authx|commons-pool2|gson|json)-.*")) {
                run("kubectl cp " + entry + " load:/tmp/");
            }
        }
        run("kubectl cp target/test-classes load:/tmp/");
        CompletableFuture<Shell.Outcome> load = CompletableFuture.supplyAsync(
                () -> attempt("kubectl exec load -- java -XX:TieredStopAtLevel=1"
                        + " -cp /tmp/test-classes:/tmp/*:/opt/murmur/cli/target/lib/* " + PodLoad.class.getName()),
                Thread.ofPlatform().daemon()::start);
        Await.until("the load runs", TIMEOUT, () -> {
            assertThat(load).as(() -> load.join().output()).isNotDone();
            return attempt("kubectl exec load -- test -e /tmp/started").exitCode() == 0;
        });
        return load;
    }

    private static void upgradeReplacesEveryPodButNoMember() throws IOException {
        Map<String, String> members = members();
        List<String> addresses = pods("status.podIP");

        // The load is in the pod network, and only a connection through 127.0.0.1 counts as external.
        helm(UPGRADE
                + "'config.external\\.host=$(POD_NAME).example,config.internal-networks=198.18.0.0/15\\,10.0.0.0/8'");

        assertThat(pods("status.podIP")).hasSize(3).doesNotContainAnyElementsOf(addresses);
        assertThat(run("kubectl exec murmur-b-0 -- bash -c 'exec 3<>/dev/tcp/127.0.0.1/6379;"
                        + " printf \"CLUSTER NODES\\r\\nQUIT\\r\\n\" >&3; cat <&3'"))
                .contains("murmur-a-0.example");
        assertThat(members()).isEqualTo(members);
    }

    private static void faultyUpgradeStopsAtOnePodAndRollsBack() {
        List<String> others = pods("metadata.uid").subList(1, 3);

        assertThat(attempt("helm " + UPGRADE + "config.misspelled=1 --timeout 30s")
                        .exitCode())
                .isOne();
        Await.until(
                "the first pod crashes",
                TIMEOUT,
                () -> attempt("kubectl logs murmur-a-0").output().contains("MURMUR_MISSPELLED"));
        assertThat(attempt("kubectl drain --selector kubernetes.io/os --dry-run=server --delete-emptydir-data"
                                + " --pod-selector murmur.io/zone=b --timeout 5s")
                        .output())
                .contains("disruption budget");
        helm("rollback murmur --wait");

        assertThat(pods("metadata.uid")).containsAll(others);
    }

    private static void replacesASeedThatLostItsVolume() throws IOException {
        Map<String, String> members = members();

        run("kubectl delete pvc data-murmur-c-0 --wait=false");
        run("kubectl delete pod murmur-c-0");
        run("kubectl wait --for create pod/murmur-c-0 --timeout 5m");
        run("kubectl wait --for condition=Ready pod/murmur-c-0 --timeout 5m");

        assertThat(members()).containsOnlyKeys(members.keySet()).isNotEqualTo(members);
    }

    private static void scalesDownAndUpOnTheSameVolume() throws IOException {
        Map<String, String> members = members();
        List<String> pods = pods("metadata.uid");
        helm(UPGRADE + "zones.a.nodes=2");
        Map<String, String> grown = members();
        assertThat(grown).containsKey("murmur-a-1");

        helm(UPGRADE + "zones.a.nodes=1");
        assertThat(members()).isEqualTo(members);
        assertThat(pods("metadata.uid")).isEqualTo(pods);

        helm(UPGRADE + "zones.a.nodes=2");
        assertThat(members()).containsOnlyKeys(grown.keySet()).isNotEqualTo(grown);
        run("kubectl exec murmur-a-1 -- test -d /var/lib/murmur/rejoin-archive");
    }

    private static void refusesToDropAZoneThatHasNodes() {
        assertThat(attempt("helm upgrade murmur chart --set zones.a.nodes=2,zones.c=null")
                        .output())
                .contains("zone c still has nodes");
    }

    /** The new release has one node fewer, so its Job must start and decommission that node over TLS. */
    private static void reinstallsOnTheSameVolumesWithTls(Path folder) throws IOException {
        Map<String, String> members = members();
        members.remove("murmur-a-1");
        String token = SecretHash.OfToken.newToken();
        Files.writeString(
                folder.resolve("users.yaml"),
                "- {name: alice, token: '%s', rights: {default: [read]}}"
                        .formatted(SecretHash.OfToken.of(token).text()));
        Shell.run(List.of("./certificates", folder.toString(), "murmur,*.murmur-nodes.default.svc.cluster.local"));
        run("kubectl create secret generic users --from-file " + folder + "/users.yaml");
        run("kubectl create secret generic tls --type kubernetes.io/tls --from-file "
                + "tls.crt=%1$s/murmur.pem,tls.key=%1$s/murmur.key,ca.crt=%1$s/ca.pem".formatted(folder));
        run("helm uninstall murmur --cascade foreground");
        // A new release would adopt StatefulSets that are still terminating, and then lose them.
        run("kubectl delete statefulsets --all --cascade=foreground --timeout " + TIMEOUT.toSeconds() + "s");

        helm(INSTALL + ",security.tlsSecret=tls,security.usersSecret=users");

        assertThat(members()).isEqualTo(members);
        String get = " murmur get greeting --node murmur:7101";
        assertThat(run("kubectl exec murmur-b-0 -- env MURMUR_TOKEN=" + token + get))
                .contains("hello");
        assertThat(attempt("kubectl exec load --" + get).output()).contains("requires TLS");
    }

    /** Maps the name of each node in the ring to its id. */
    private static Map<String, String> members() throws IOException {
        Map<String, String> members = new TreeMap<>();
        for (JsonNode node :
                new ObjectMapper().readTree(run(MURMUR + "status --json")).path("nodes")) {
            if (!node.path("role").asText().equals("none")) {
                members.put(node.path("name").asText(), node.path("id").asText());
            }
        }
        return members;
    }

    /** Returns a field of each node's pod, in the order of their names. */
    private static List<String> pods(String field) {
        return List.of(run("kubectl get pods " + NODES + " --output jsonpath={.items[*]." + field + "}")
                .split(" "));
    }

    private static void helm(String arguments) {
        System.out.println("helm " + arguments);
        run("helm " + arguments + " --timeout " + TIMEOUT.toSeconds() + "s");
        System.out.println(run("kubectl logs --timestamps job/murmur-rollout"));
    }

    private static String run(String command) {
        return attempt(command).orFail();
    }

    private static Shell.Outcome attempt(String command) {
        return script("run " + command);
    }

    private static Shell.Outcome script(String arguments) {
        return Shell.run(Path.of("."), Duration.ofMinutes(40), List.of("bash", "-fc", "./kubernetes " + arguments));
    }
}
