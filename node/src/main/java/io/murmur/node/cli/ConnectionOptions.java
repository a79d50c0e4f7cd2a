package io.murmur.node.cli;

import com.google.common.collect.Comparators;
import io.murmur.client.MurmurClient;
import io.murmur.node.security.LoginOptions;
import io.murmur.protocol.Credentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options of all commands that speak to nodes as an application does: which nodes, and as whom. */
final class ConnectionOptions {

    /** To find a node takes longer than a call. */
    private static final Duration MIN_START = Duration.ofSeconds(3);

    /** A node checks passwords slowly by design, one at a time: that takes seconds when it is busy or has just started. */
    private static final Duration MIN_START_WITH_PASSWORD = Duration.ofSeconds(10);

    @Option(
            names = "--node",
            paramLabel = "HOST:PORT",
            defaultValue = "127.0.0.1:7101",
            description = "a node to ask; repeat for more (default: ${DEFAULT-VALUE})")
    private List<String> nodes = List.of();

    @Mixin
    private LoginOptions login = new LoginOptions();

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description =
                    "a file whose first line is a user's token, in the place of user and password (or: MURMUR_TOKEN)")
    private @Nullable Path tokenFile;

    /** @param patience how long a call may take */
    MurmurClient client(Duration patience) throws IOException {
        Credentials.Password user = login.login();
        Duration least = user == null ? MIN_START : MIN_START_WITH_PASSWORD;
        MurmurClient.Builder builder =
                MurmurClient.builder().clientName("murmur-cli").startTimeout(Comparators.max(least, patience));
        nodes.forEach(builder::seed);
        logIn(builder, user);
        return builder.build();
    }

    private void logIn(MurmurClient.Builder builder, Credentials.@Nullable Password user) throws IOException {
        Path trust = login.trust();
        String token = tokenFile == null ? System.getenv("MURMUR_TOKEN") : LoginOptions.firstLine(tokenFile);
        if (trust != null) {
            builder.tls(trust);
        } else if (user != null || token != null) {
            throw new IOException(
                    "a password or token is not sent in the clear; name the authorities of the nodes with --tls-trust FILE,"
                            + " or leave user and token out where security is off");
        }
        if (user != null) {
            builder.credentials(user.user(), user.password());
        } else if (token != null) {
            builder.token(token);
        }
    }
}
