package io.murmur.benchmarks.peers;

import io.murmur.cli.common.Subcommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Starts the comparison of Java clients in a JVM that has the other caches' libraries. */
@Command(
        name = "cacheable",
        sortOptions = false,
        description = {
            "Compare @Cacheable hits, locks, queues and transactions with Hazelcast, Redisson and others.",
            "Needs valkey-server on the path, and a build with \"mvn -Ppeers -DskipTests package\"."
        })
public final class CacheableCommand extends Subcommand {

    @Mixin
    private CacheableOptions options = new CacheableOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        options.validate();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                options.classPath("murmur"),
                "io.murmur.benchmarks.peers.cacheable.CacheableComparison"));
        List<String> arguments = arguments();
        command.addAll(arguments.subList(arguments.indexOf(command().getCommandName()) + 1, arguments.size()));
        return new ProcessBuilder(command).inheritIO().start().waitFor();
    }
}
