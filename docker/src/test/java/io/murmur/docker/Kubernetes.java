package io.murmur.docker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Controls the cluster that docker/kubernetes runs, and the Helm release "murmur" in it. Commands are Bash syntax. */
final class Kubernetes {

    static final String IMAGE_TAG = System.getProperty("image.tag", "local");
    static final String IMAGE = "murmur:" + IMAGE_TAG;
    static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** The start of a command that runs in a node's pod. */
    static final String MURMUR = "kubectl exec murmur-b-0 -- murmur ";

    private Kubernetes() {}

    /** Starts an empty cluster with these images, whose default namespace admits only restricted pods. */
    static void start(String... images) {
        script("down").orFail();
        script("up").orFail();
        for (String image : images) {
            script("load " + image).orFail();
        }
        run("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted");
    }

    static void printLogsAndStop() {
        System.out.println(attempt("kubectl get pods --output wide").output());
        System.out.println(attempt("kubectl logs --prefix --tail 100 --selector app.kubernetes.io/name=murmur")
                .output());
        script("down").orFail();
    }

    /** Installs, upgrades or rolls back the release, and waits for its rollout Job. */
    static void helm(String arguments) {
        System.out.println("helm " + arguments);
        run("helm " + arguments + " --timeout " + TIMEOUT.toSeconds() + "s");
        System.out.println(run("kubectl logs --timestamps job/murmur-rollout"));
    }

    /** Maps the name of each node in the ring to its id. */
    static Map<String, String> members() throws IOException {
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
    static List<String> pods(String field) {
        return List.of(run("kubectl get pods --selector app.kubernetes.io/component=node --output jsonpath={.items[*]."
                        + field + "}")
                .split(" "));
    }

    /** Runs a command that must succeed, and returns its output. */
    static String run(String command) {
        return attempt(command).orFail();
    }

    static Shell.Outcome attempt(String command) {
        return script("run " + command);
    }

    private static Shell.Outcome script(String arguments) {
        return Shell.run(Path.of("."), Duration.ofMinutes(40), List.of("bash", "-fc", "./kubernetes " + arguments));
    }
}
