package io.murmur.docker;

import static io.murmur.docker.Kubernetes.IMAGE;
import static io.murmur.docker.Kubernetes.IMAGE_TAG;
import static io.murmur.docker.Kubernetes.MURMUR;
import static io.murmur.docker.Kubernetes.TIMEOUT;
import static io.murmur.docker.Kubernetes.attempt;
import static io.murmur.docker.Kubernetes.helm;
import static io.murmur.docker.Kubernetes.members;
import static io.murmur.docker.Kubernetes.pods;
import static io.murmur.docker.Kubernetes.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes one release of the Helm chart through its life on a real Kubernetes, which docker/kubernetes starts. */
@Tag("kubernetes")
class KubernetesTest {

    private static final String INSTALL = "install murmur chart --wait --set image.tag=" + IMAGE_TAG
            + ",resources.requests.cpu=50m,javaOptions=-XX:TieredStopAtLevel=1,config.partitions=64";
    private static final String UPGRADE = "upgrade murmur chart --reuse-values --set ";

    @Test
    @Timeout(value = 45, unit = TimeUnit.MINUTES)
    void installsUpgradesAndScalesWithoutAFailedRequest(@TempDir Path folder) throws IOException {
        installWithoutSecurity();

        LoadPod anonymous = new LoadPod("anonymous", IMAGE, null, "java", "jedis");
        enablesSecurityOnlyThroughOptional();
        int credentials = credentialsHash();
        LoadPod load = new LoadPod("load", IMAGE, "murmur-user-app", "java", "jedis", "lettuce");
        anonymous.stopAndVerify();

        upgradeReplacesEveryPodButNoMember();
        faultyUpgradeStopsAtOnePodAndRollsBack();
        replacesASeedThatLostItsVolume();
        scalesDownAndUpOnTheSameVolume();
        cronJobKeepsTheLatestEncryptedBackup(folder);
        load.stopAndVerify();

        refusesToDropAZoneThatHasNodes();
        reinstallsOnTheSameVolumesWithTheDefaults();
        assertThat(credentialsHash()).isEqualTo(credentials);
    }

    @AfterEach
    void printLogsAndStop() {
        Kubernetes.printLogsAndStop();
    }

    private static void installWithoutSecurity() throws IOException {
        Kubernetes.start(IMAGE);
        run("kubectl label nodes --all --overwrite topology.kubernetes.io/zone=east");

        helm(INSTALL + ",zones.a.topologyZone=east,security.mode=off");

        assertThat(members()).containsOnlyKeys("murmur-a-0", "murmur-b-0", "murmur-c-0");
        run(MURMUR + "put greeting hello");
        assertThat(run("kubectl exec murmur-a-0 -- env")).contains("MURMUR_PORT_6379_TCP_ADDR=");
    }

    private static void enablesSecurityOnlyThroughOptional() {
        assertThat(attempt("helm upgrade murmur chart --set image.tag=" + IMAGE_TAG)
                        .output())
                .contains("runs with security off", "security.mode=optional");

        helm(UPGRADE + "security.mode=optional");
    }

    /** Returns a hash of the contents of all generated certificates, keys and users. */
    private static int credentialsHash() {
        return run("kubectl get secrets murmur-generated-{ca,tls,users} murmur-user-{admin,app,monitor}"
                        + " --output jsonpath={.items[*].data}")
                .hashCode();
    }

    private static void upgradeReplacesEveryPodButNoMember() throws IOException {
        Map<String, String> members = members();
        List<String> addresses = pods("status.podIP");

        // The load is in the pod network, and only a connection through 127.0.0.1 counts as external.
        helm(UPGRADE + "security.mode=on,'config.external\\.host=$(POD_NAME).example"
                + ",config.internal-networks=198.18.0.0/15\\,10.0.0.0/8'");

        assertThat(pods("status.podIP")).hasSize(3).doesNotContainAnyElementsOf(addresses);
        assertThat(runAs("app", "shell -c \"MURMUR NODES\"").orFail()).contains("murmur-a-0.example");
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

    private static void cronJobKeepsTheLatestEncryptedBackup(Path folder) throws IOException {
        Path claim = Files.writeString(folder.resolve("claim.yaml"), """
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: backups}
                spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
                """);
        run("kubectl create --filename " + claim);
        run("kubectl create secret generic key --from-literal backup.key=$(openssl rand -base64 32)");
        helm(UPGRADE + "backup.schedule=@yearly,backup.volumeClaim=backups,backup.keySecret=key,backup.keep=1");

        assertThat(runBackupJob("first")).contains("4 nodes", "0 older backups removed");
        assertThat(runBackupJob("second")).contains("4 nodes", "1 older backups removed");
    }

    private static String runBackupJob(String name) {
        run("kubectl create job " + name + " --from cronjob/murmur-backup");
        run("kubectl wait --for condition=Complete job/" + name + " --timeout 5m");
        return run("kubectl logs job/" + name);
    }

    /** The new release has one node fewer, so its Job must start and decommission that node. */
    private static void reinstallsOnTheSameVolumesWithTheDefaults() throws IOException {
        Map<String, String> members = members();
        members.remove("murmur-a-1");
        run("helm uninstall murmur --cascade foreground");
        // A new release would adopt StatefulSets that are still terminating, and then lose them.
        run("kubectl delete statefulsets --all --cascade=foreground --timeout " + TIMEOUT.toSeconds() + "s");

        helm(INSTALL);

        assertThat(members()).isEqualTo(members);
        assertThat(runAs("app", "get greeting --node murmur:7101").orFail()).contains("hello");
        assertThat(runAs("monitor", "get greeting").output()).contains("may not read");
        assertThat(attempt("kubectl exec load -- murmur get greeting --node murmur:7101")
                        .output())
                .contains("requires TLS");
    }

    /** Runs a murmur command in a node's pod as a generated user, in the way that the chart's notes describe. */
    private static Shell.Outcome runAs(String user, String command) {
        return attempt("bash -c 'kubectl get secret murmur-user-" + user + " --output jsonpath={.data.password}"
                + " | base64 -d | kubectl exec -i murmur-b-0 -- murmur "
                + command.replaceFirst(" ", " --user " + user + " --password-file /dev/stdin ") + "'");
    }
}
