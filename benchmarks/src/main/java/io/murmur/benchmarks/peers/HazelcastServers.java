package io.murmur.benchmarks.peers;

import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.peers.Contender.Client;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Three Hazelcast members that each store every entry in memory. */
public final class HazelcastServers implements Servers {

    private static final PeerModule MODULE = new PeerModule("hazelcast");
    private static final String PACKAGE = "io.murmur.benchmarks.peers.hazelcast.";

    /**
     * JVM flags for members and clients: the module flags of Hazelcast's start scripts, and a common pool of at least
     * two threads. With only one, the default on two cores, Hazelcast starts a new thread per asynchronous request.
     */
    private static final List<String> OPENED = List.of(
            "-Djava.util.concurrent.ForkJoinPool.common.parallelism="
                    + Math.max(2, Runtime.getRuntime().availableProcessors() - 1),
            "--add-modules=java.se",
            "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "--add-opens=java.management/sun.management=ALL-UNNAMED",
            "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED");

    static List<Contender> contenders() {
        return List.of(new Contender(
                "hazelcast",
                "a write is in the memory of all three members (backup-count 2); reads go to the primary",
                "murmur-quorum",
                new HazelcastServers(),
                (running, _, _) -> new Client(
                        "Hazelcast's Java client " + version(),
                        MODULE.classPath(),
                        OPENED,
                        PACKAGE + "HazelcastClientProcess",
                        List.of(String.join(",", running.addresses())))));
    }

    /** Starts the members on the loopback address, as {@link #start} does. */
    public Running startOnLoopback(Path folder, int basePort) throws IOException, InterruptedException {
        return start(folder, basePort, Placement.LOOPBACK);
    }

    /** Returns the arguments of a {@code java} command that runs the rows of {@code bench features}. */
    public static List<String> loadDriverArguments() {
        String classPath = System.getProperty("java.class.path") + ":" + MODULE.classPath();
        return Stream.concat(OPENED.stream(), Stream.of("-cp", classPath, PACKAGE + "HazelcastJavaClient"))
                .toList();
    }

    private static String version() {
        return MODULE.version("hazelcast");
    }

    @Override
    public String name() {
        return "hazelcast";
    }

    @Override
    public Optional<String> setupProblem() {
        return MODULE.setupProblem();
    }

    @Override
    public Running start(Path folder, int basePort, Placement placement) throws IOException, InterruptedException {
        List<String> members = placement.addresses(basePort);
        return PeerProcesses.start(
                folder,
                members,
                "Hazelcast " + version()
                        + ", three members, backup-count 2, BINARY in a heap of 4 GB each, nothing on disk"
                        + (placement.hasZones() ? ", ZONE_AWARE partition groups" : ""),
                (server, directory) -> {
                    List<String> command = PeerProcesses.java();
                    command.addAll(List.of("-Xms2g", "-Xmx4g"));
                    command.addAll(OPENED);
                    command.addAll(List.of(
                            "-cp",
                            MODULE.classPath(),
                            PACKAGE + "HazelcastMember",
                            members.get(server),
                            String.join(",", members)));
                    if (placement.hasZones()) {
                        command.add(ClusterOptions.zoneName(server));
                    }
                    return placement.run(server, command);
                });
    }
}
