package io.murmur.benchmarks;

import io.murmur.benchmarks.RedisLoads.Server;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Three processes of {@link BareNode}, whatever the options for Murmur's cluster are. They end with this one. */
final class BareCluster implements AutoCloseable {

    private final Path folder;
    private final int valueBytes;
    private final List<Process> nodes = new ArrayList<>();
    private final int port;

    /**
     * Starts them.
     *
     * @param folder for their logs
     * @param valueBytes of the benchmark's values
     */
    BareCluster(Path folder, int valueBytes) throws IOException {
        this.folder = Files.createDirectories(folder);
        this.valueBytes = valueBytes;
        try {
            this.port = Integer.parseInt(start(List.of(start(List.of()), start(List.of()))));
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Returns the port of a new node. */
    private String start(List<String> peerPorts) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(LocalCluster.ownJvmFlags().toList());
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), BareNode.class.getName()));
        command.addAll(List.of(folder.resolve(nodes.size() + ".log").toString(), String.valueOf(valueBytes)));
        command.addAll(peerPorts);
        Process node = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        nodes.add(node);
        String printed = node.inputReader().readLine();
        if (printed == null) {
            throw new IOException("a bare node did not start; it has said why above");
        }
        return printed;
    }

    Server server() {
        return new Server(
                "bare quorum of three",
                port,
                List.of(),
                nodes.stream().map(Process::toHandle).toList());
    }

    @Override
    public void close() {
        nodes.reversed().forEach(node -> node.destroyForcibly().onExit().join());
    }
}
