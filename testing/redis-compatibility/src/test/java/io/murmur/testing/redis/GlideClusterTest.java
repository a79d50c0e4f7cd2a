package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import glide.api.GlideClusterClient;
import glide.api.models.ClusterValue;
import glide.api.models.commands.scan.ClusterScanCursor;
import glide.api.models.commands.scan.ScanOptions;
import glide.api.models.configuration.GlideClusterClientConfiguration;
import glide.api.models.configuration.NodeAddress;
import glide.api.models.configuration.RequestRoutingConfiguration.SimpleMultiNodeRoute;
import glide.api.models.configuration.RequestRoutingConfiguration.SimpleSingleNodeRoute;
import glide.api.models.exceptions.ClosingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Runs the client contract with Valkey GLIDE's cluster client. */
class GlideClusterTest extends ClientContract {

    GlideClusterTest(Servers servers) {
        super(servers);
    }

    @Override
    GlideCalls connect(Endpoint server) {
        return new GlideCalls(GlideClusterClient.createClient(GlideClusterClientConfiguration.builder()
                        .address(NodeAddress.builder()
                                .host(server.host())
                                .port(server.port())
                                .build())
                        .requestTimeout(10_000)
                        .build())
                .join());
    }

    /** GLIDE fails the commands that are in flight on a broken connection, because their outcome is unknown. */
    @Override
    boolean isUnavoidableClientError(Throwable error) {
        return error.getCause() instanceof ClosingException closing
                && String.valueOf(closing.getMessage()).startsWith("Received connection error");
    }

    @Override
    String asReported(String serverError) {
        return serverError.replaceFirst("ERR", "An error was signalled by the server: - ResponseError:");
    }

    @Test
    void commandsForAllMastersSucceed() {
        String code = "#!lua name=everywhere\nredis.register_function('one', function() return 1 end)";
        try (GlideCalls calls = connect(servers.endpoint(0))) {
            GlideClusterClient glide = calls.glide;
            assertThat(glide.functionLoad(code, false).join()).isEqualTo("everywhere");
            assertThatThrownBy(glide.functionLoad(code + " -- changed", false)::join)
                    .hasMessageContaining("already exists");
            byte[] dump = glide.functionDump().join();
            glide.functionDelete("everywhere").join();
            assertThat(glide.functionList(false).join()).isEmpty();
            glide.functionRestore(dump).join();
            assertThat(calls.call("FCALL", "one", "1", "key")).isEqualTo(1L);

            String others =
                    "FUNCTION FLUSH,SCRIPT LOAD return,SCRIPT FLUSH,FLUSHDB,FLUSHALL,MEMORY PURGE,SLOWLOG RESET,"
                            + "LATENCY RESET,CONFIG RESETSTAT,CONFIG SET maxmemory 1gb,CONFIG SET maxmemory 0,WAIT 0 0";
            for (String command : others.split(",", -1)) {
                glide.customCommand(command.split(" "), SimpleMultiNodeRoute.ALL_PRIMARIES)
                        .join();
            }
        }
    }

    static final class GlideCalls extends GenericCalls {
        private final GlideClusterClient glide;

        GlideCalls(GlideClusterClient glide) {
            this.glide = glide;
        }

        @Override
        @Nullable
        Object call(String... words) {
            ClusterValue<Object> value = glide.customCommand(words).join();
            Object reply = value.getSingleValue();
            return reply instanceof Object[] array ? Arrays.asList(array) : reply;
        }

        @Override
        public List<String> scan(String pattern) {
            List<String> found = new ArrayList<>();
            ScanOptions options = ScanOptions.builder().matchPattern(pattern).build();
            ClusterScanCursor cursor = ClusterScanCursor.initialCursor();
            while (!cursor.isFinished()) {
                Object[] page = glide.scan(cursor, options).join();
                cursor.releaseCursorHandle();
                cursor = (ClusterScanCursor) page[0];
                Arrays.stream((Object[]) page[1]).forEach(key -> found.add(key.toString()));
            }
            return found;
        }

        @Override
        public String clientInfo() {
            return glide.customCommand(new String[] {"CLIENT", "INFO"}, SimpleSingleNodeRoute.RANDOM)
                    .join()
                    .getSingleValue()
                    .toString();
        }

        @Override
        public void close() {
            try {
                glide.close();
            } catch (ExecutionException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
