package io.murmur.testing.redis.migration;

import io.murmur.fixtures.Processes;
import io.murmur.node.net.FreePorts;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs HAProxy with the configuration and the commands of the guide "Moving from Redis". */
final class GuideProxy implements Closeable {
    private final String guide = Files.readString(Path.of("../../docs/guides/moving-from-redis.md"));
    private final Path folder = Files.createTempDirectory(MigrationRun.FOLDER, "proxy-");
    private final int port = FreePorts.reserve();

    GuideProxy(MigrationRun run) throws IOException {
        Files.writeString(
                folder.resolve("haproxy.cfg"),
                between("```haproxy", "```")
                        .replace("bind :6379", "bind 127.0.0.1:" + port)
                        .replace("old-redis:6379", "127.0.0.1:" + run.source().master())
                        .replaceAll("murmur-.:6379", "127.0.0.1:" + run.target().redisPort()));
        shell("haproxy " + between("\nhaproxy ", "```"));
    }

    int port() {
        return port;
    }

    void switchToMurmur() throws IOException {
        shell(between("cut-over; then", "\nfi"));
    }

    private String between(String start, String end) {
        int from = guide.indexOf(start) + start.length();
        return guide.substring(from, guide.indexOf(end, from));
    }

    private void shell(String commands) throws IOException {
        Processes.run(new ProcessBuilder("sh", "-ec", commands).directory(folder.toFile()));
    }

    @Override
    public void close() throws IOException {
        shell("kill $(cat haproxy.pid)");
    }
}
