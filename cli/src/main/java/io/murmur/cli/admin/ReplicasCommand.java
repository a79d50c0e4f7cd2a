package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code murmur ring replicas}: changes the replication factor of the cluster or of a cache. */
@Command(
        name = "replicas",
        description = {
            "Change the replication factor of the cluster or of one cache.",
            "",
            "All members must be up. Requests are served while data is copied. Caches that have the cluster's factor"
                    + " change with it. Other caches keep their factor, unless it exceeds the new one."
        },
        footer = {"", "Example: ./murmur ring replicas 3 --cache sessions"})
final class ReplicasCommand extends RingChangeCommand.Checked {

    @Parameters(paramLabel = "N", description = "number of replicas in each region, 1 to 16")
    private int replicas;

    @Option(
            names = "--cache",
            paramLabel = "NAME",
            description = "change only this cache, to at most the cluster's factor")
    private @Nullable String cache;

    @Override
    ObjectNode change() {
        ObjectNode change = AdminHttpClient.changeRequest("replicas").put("replicas", replicas);
        if (cache != null) {
            change.put("cache", cache);
        }
        return change;
    }
}
