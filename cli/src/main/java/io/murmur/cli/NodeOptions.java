package io.murmur.cli;

import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.config.NodeConfiguration;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The picocli mixin with the options that configure a node. */
final class NodeOptions {

    @Option(names = "--config", paramLabel = "FILE", description = "a YAML file of settings")
    private @Nullable Path file;

    @Option(names = "--name", paramLabel = "NAME", description = "this node's name")
    private @Nullable String name;

    @Option(names = "--data", paramLabel = "FOLDER", description = "this node's data directory")
    private @Nullable String data;

    @Option(names = "--host", paramLabel = "HOST", description = "the address to listen on")
    private @Nullable String host;

    @Option(names = "--port", paramLabel = "PORT", description = "the port for nodes and clients")
    private @Nullable String port;

    @Option(names = "--http-port", paramLabel = "PORT", description = "the HTTP port")
    private @Nullable String httpPort;

    @Option(names = "--resp-port", paramLabel = "PORT", description = "the port for Redis clients")
    private @Nullable String respPort;

    @Option(names = "--zone", paramLabel = "ZONE", description = "the availability zone")
    private @Nullable String zone;

    @Option(names = "--region", paramLabel = "REGION", description = "the region")
    private @Nullable String region;

    @Option(
            names = "--seed",
            paramLabel = "HOST:PORT",
            description = "seed node; repeatable. All nodes of a new cluster need the same seeds")
    private List<String> seeds = List.of();

    @Option(
            names = "--replace",
            paramLabel = "NODE",
            description = "name or id of the dead member that this node replaces")
    private @Nullable String replace;

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "any setting; repeatable")
    private Map<String, String> settings = new LinkedHashMap<>();

    /** Reads the configuration from these options, the environment and the file; see {@link ConfigurationReader#read}. */
    NodeConfiguration read() {
        return ConfigurationReader.read(file, System.getenv(), flags());
    }

    private Map<String, String> flags() {
        Map<String, String> flags = new LinkedHashMap<>(settings);
        put(flags, "name", name);
        put(flags, "data", data);
        put(flags, "host", host);
        put(flags, "port", port);
        put(flags, "http.port", httpPort);
        put(flags, "resp.port", respPort);
        put(flags, "zone", zone);
        put(flags, "region", region);
        put(flags, "seeds", seeds.isEmpty() ? null : String.join(",", seeds));
        put(flags, "replace", replace);
        return flags;
    }

    private static void put(Map<String, String> flags, String key, @Nullable String value) {
        if (value != null) {
            flags.put(key, value);
        }
    }
}
