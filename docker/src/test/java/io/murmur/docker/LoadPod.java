package io.murmur.docker;

import static io.murmur.docker.Kubernetes.TIMEOUT;
import static io.murmur.docker.Kubernetes.attempt;
import static io.murmur.docker.Kubernetes.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import java.io.File;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A pod that runs {@link PodLoad} with the Java client of its image. */
final class LoadPod {

    /** The libraries that the load needs and the image lacks. */
    private static final String LIBRARIES =
            ".*/(docker/target/test-classes|fixtures/target/classes|(murmur-fixtures|assertj|jedis"
                    + "|redis-authx|commons-pool2|gson|json|lettuce|reactor|reactive-streams|netty-(codec|resolver)-dns)-[^/]*)";

    private final String name;
    private final String exec;
    private final CompletableFuture<Shell.Outcome> outcome;

    /**
     * Starts the pod, and waits until all its clients send requests.
     *
     * @param secret a Secret with username, password and ca.crt, or null to connect without TLS
     * @param clients any of "java", "jedis" and "lettuce"
     */
    LoadPod(String name, String image, @Nullable String secret, String... clients) {
        this.name = name;
        this.exec = "kubectl exec " + name + " -- ";
        // Without a CPU request, the clients would get almost no CPU time while another pod starts a JVM.
        String overrides = """
                {"spec": {
                  "terminationGracePeriodSeconds": 0,
                  "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
                  "volumes": [{"name": "login", "secret": {"secretName": "%s", "optional": true}}],
                  "containers": [{
                    "name": "%s",
                    "resources": {"requests": {"cpu": "50m"}},
                    "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
                    "volumeMounts": [{"name": "login", "mountPath": "%s"}]}]}}""".formatted(secret == null ? "none" : secret, name, PodLoad.LOGIN);
        run("kubectl run %s --image %s --override-type strategic --overrides '%s' --command -- sleep infinity"
                .formatted(name, image, overrides));
        run("kubectl wait --for condition=Ready pod/" + name + " --timeout 5m");
        String files = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(entry -> new File(entry).getAbsoluteFile())
                .filter(file -> file.getPath().matches(LIBRARIES))
                .map(file -> " -C " + file.getParent() + " " + file.getName())
                .collect(Collectors.joining());
        run("bash -c 'tar -c" + files + " | kubectl exec -i " + name + " -- tar -x -C /tmp'");
        String java = "java -XX:TieredStopAtLevel=1 -cp /tmp/test-classes:/tmp/classes:/tmp/*:/opt/murmur/lib/* "
                + PodLoad.class.getName() + " " + name + " " + String.join(" ", clients);
        this.outcome = CompletableFuture.supplyAsync(
                () -> attempt(exec + java), Thread.ofPlatform().daemon()::start);
        awaitProgress();
    }

    /** Waits until each client has completed another hundred writes. */
    void awaitProgress() {
        run(exec + "rm -f " + PodLoad.PROGRESS);
        Await.until("the load in " + name + " makes progress", TIMEOUT, () -> {
            assertThat(outcome).as(() -> outcome.join().output()).isNotDone();
            return attempt(exec + "timeout 10 bash -c 'until test -e " + PodLoad.PROGRESS + "; do sleep 0.5; done'")
                            .exitCode()
                    == 0;
        });
    }

    /** Stops the load. Fails if a request has failed or an acknowledged write is lost. */
    void stopAndVerify() {
        run(exec + "touch " + PodLoad.STOP);
        System.out.println(outcome.join().orFail());
    }
}
