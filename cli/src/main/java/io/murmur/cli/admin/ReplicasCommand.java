package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code murmur replicas}: changes the replication factor of the cluster or of a cache. */
@Command(
        name = "replicas",
        mixinStandardHelpOptions = true,
        description = {
            "Change the replication factor of the cluster or of one cache.",
            "",
            "All members must be up. Requests are served while data is copied. Caches that have the cluster's factor"
                    + " change with it. Other caches keep their factor, unless it exceeds the new one."
        },
        footer = {"", "Example: ./murmur replicas 2 --cache sessions"})
public final class ReplicasCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private RingChangeOptions options = new RingChangeOptions();

    @Parameters(paramLabel = "N", description = "number of replicas in each region, 1 to 16")
    private int replicas;

    @Option(
            names = "--cache",
            paramLabel = "NAME",
            description = "change only this cache, to at most the cluster's factor")
    private @Nullable String cache;

    @Override
    public Integer call() throws IOException, InterruptedException {
        ObjectNode change = AdminHttpClient.JSON.createObjectNode().put("change", "replicas");
        change.put("replicas", replicas);
        if (cache != null) {
            change.put("cache", cache);
        }
        return options.run(change, spec.commandLine().getOut());
    }
}
