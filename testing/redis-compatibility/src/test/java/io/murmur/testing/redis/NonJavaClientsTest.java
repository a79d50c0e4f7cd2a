package io.murmur.testing.redis;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs scripts that apply the checks of {@link ClientContract} to the ioredis and redis-py clients. */
@Tag("redis")
@ExtendWith(SharedServers.class)
@Timeout(180)
class NonJavaClientsTest {

    private final Servers servers;

    NonJavaClientsTest(Servers servers) {
        this.servers = servers;
    }

    @ParameterizedTest
    @ValueSource(strings = {"node/run", "python/conformance.py"})
    @Tag("faults")
    void clusterClientLosesNoAcknowledgedWriteWhenANodeIsKilled(String program) throws Exception {
        runWithKill(program, "cluster");
    }

    @ParameterizedTest
    @ValueSource(strings = {"node/run", "python/conformance.py"})
    @Tag("soak")
    void standaloneClientLosesNoAcknowledgedWriteWhenAnotherNodeIsKilled(String program) throws Exception {
        runWithKill(program, "single");
    }

    private void runWithKill(String program, String kind) throws Exception {
        int victim = servers.victim();
        List<Endpoint> endpoints =
                new ArrayList<>(kind.equals("single") ? servers.standaloneEndpoints() : servers.endpoints());
        // A standalone client cannot survive the loss of its server, and a cluster client can use any seed.
        endpoints.removeAll(servers.endpointsOf(victim));
        List<String> command =
                new ArrayList<>(List.of(Path.of(program).toAbsolutePath().toString(), kind));
        endpoints.forEach(endpoint -> command.add(endpoint.toString()));
        try {
            ExternalTestScript.run(command, "WRITING", List.of(() -> {
                servers.kill(victim);
                return servers.mayFailDuringFailover() ? "killed, and calls may fail" : "killed";
            }));
        } finally {
            servers.recreate();
        }
    }
}
