package io.murmur.docker;

import static io.murmur.docker.Kubernetes.IMAGE;
import static io.murmur.docker.Kubernetes.IMAGE_TAG;
import static io.murmur.docker.Kubernetes.MURMUR;
import static io.murmur.docker.Kubernetes.attempt;
import static io.murmur.docker.Kubernetes.helm;
import static io.murmur.docker.Kubernetes.members;
import static io.murmur.docker.Kubernetes.pods;
import static io.murmur.docker.Kubernetes.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.PreviousRelease;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.security.SecretHash;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades the image and the chart of the {@link PreviousRelease} to this build, and finalizes the upgrade.
 * Without a compatible release, it starts from this build. The upgrade is to {@link ClusterVersion#TEST_ONLY}.
 * Each node has half a core and its default JVM options. The Java clients of both releases, Jedis and
 * Lettuce log in over TLS, each with another password, so that a restarted node has four slow checks to make.
 */
@Tag("kubernetes")
class KubernetesUpgradeTest {

    private static final String VALUES =
            "resources.limits.cpu=500m,security.tlsSecret=tls,security.usersSecret=users,image.tag=";

    @TempDir
    private Path folder;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void upgradesThePreviousReleaseWithoutAFailedRequest() throws IOException {
        Optional<String> commit =
                PreviousRelease.findCompatible(ClusterVersion.RELEASED.oldest()).map(PreviousRelease::commit);
        String oldImage = commit.map(KubernetesUpgradeTest::buildImage).orElse(IMAGE);
        String oldChart = commit.map(this::extractChart).orElse("chart");
        Kubernetes.start(oldImage, IMAGE);
        createSecrets("old-java", "new-java", "jedis", "lettuce");
        helm("install murmur " + oldChart + " --set networkPolicy.enabled=false," + VALUES
                + oldImage.split(":", -1)[1]);
        LoadPod oldJava = new LoadPod("old-java", oldImage, "old-java", "java");
        LoadPod newJava = new LoadPod("new-java", IMAGE, "new-java", "java");
        logInOnTheOldNodes("lettuce");
        logInOnTheOldNodes("jedis");
        List<LoadPod> loads = List.of(
                oldJava,
                newJava,
                new LoadPod("jedis", IMAGE, "jedis", "jedis"),
                new LoadPod("lettuce", IMAGE, "lettuce", "lettuce"));

        refusesUpgradesThatCouldLockOutClients();
        helm("upgrade murmur chart --set-json 'networkPolicy.clients=[{\"podSelector\": {}}]' --set " + VALUES
                + IMAGE_TAG + ",javaOptions=-D" + ClusterVersion.TEST_ONLY_PROPERTY + "=true");
        assertThat(run(MURMUR + "upgrade finalize"))
                .contains("cluster version " + ClusterVersion.TEST_ONLY + " is finalized");

        loads.forEach(LoadPod::awaitProgress);
        assertThat(loads).isNotEmpty().allSatisfy(LoadPod::stopAndVerify);
        assertThat(members()).containsOnlyKeys("murmur-a-0", "murmur-b-0", "murmur-c-0");
        assertThat(pods("spec.containers[0].image")).containsOnly(IMAGE);
        assertThat(pods("status.containerStatuses[0].restartCount")).containsOnly("0");
    }

    /** Returns the tag of a commit's image. */
    private static String buildImage(String commit) {
        return Shell.run(Path.of("."), Kubernetes.TIMEOUT, List.of("./released-image", commit))
                .orFail()
                .lines()
                .toList()
                .getLast();
    }

    /** Returns the directory of a commit's chart. */
    private String extractChart(String commit) {
        Shell.run(List.of("bash", "-c", "git -C .. archive " + commit + ":docker chart | tar -x -C " + folder));
        return folder + "/chart";
    }

    @AfterEach
    void printLogsAndStop() {
        Kubernetes.printLogsAndStop();
    }

    /**
     * Makes the old nodes cache a user's password, because a check on half a core can outlast a Redis
     * client's first connection. Jedis' constructor waits only 2 s. The upgraded nodes start with empty caches.
     */
    private static void logInOnTheOldNodes(String user) {
        for (String node : pods("metadata.name")) {
            String ping = "kubectl exec new-java -- env MURMUR_PASSWORD=" + password(user)
                    + " murmur shell -c PING --user " + user + " --tls-trust " + PodLoad.LOGIN + "/ca.crt --host "
                    + node + ".murmur-nodes.default.svc.cluster.local";
            assertThat(run(ping)).contains("PONG");
        }
    }

    private static String password(String user) {
        return "password-of-" + user;
    }

    private static void refusesUpgradesThatCouldLockOutClients() {
        assertThat(attempt("helm upgrade murmur chart --set image.tag=" + IMAGE_TAG)
                        .output())
                .contains("set security.tlsSecret=tls");
        assertThat(attempt("helm upgrade murmur chart --reset-then-reuse-values --set networkPolicy.enabled=true")
                        .output())
                .contains("this upgrade adds a NetworkPolicy");
    }

    /** Creates the Secrets of the nodes, and one for each user. */
    private void createSecrets(String... users) throws IOException {
        String pki = folder.resolve("pki").toString();
        Shell.run(List.of("../murmur", "init", pki, "murmur,*.murmur-nodes.default.svc.cluster.local"));
        String create = "kubectl create secret generic ";
        String ca = " --from-file ca.crt=" + pki + "/ca.pem";
        run(create + "tls --from-file tls.crt=%1$s.pem,tls.key=%1$s.key".formatted(pki + "/hosts/murmur/node") + ca);
        StringBuilder entries = new StringBuilder();
        for (String user : users) {
            String password = password(user);
            run(create + user + " --from-literal username=" + user + " --from-literal password=" + password + ca);
            entries.append("- {name: %s, password: '%s', rights: {default: [read, write]}}%n"
                    .formatted(user, SecretHash.OfPassword.create(password).text()));
        }
        run(create + "users --from-file " + Files.writeString(folder.resolve("users.yaml"), entries));
    }
}
