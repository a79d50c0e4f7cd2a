package io.murmur.cli.admin;

import io.murmur.cli.common.LoginOptions;
import io.murmur.node.config.Setting;
import io.murmur.node.http.api.EffectiveConfig;
import io.murmur.transport.Addresses;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Resolves the token that authorizes administrative HTTP requests, from options, the environment or a local node's data
 * directory.
 */
final class TokenOptions {

    private static final String FILE = "http-token";

    private static final String REMEDY =
            "; pass the token with --token-file FILE, --token TOKEN or " + Setting.HTTP_TOKEN.environmentVariable();

    @Option(
            names = "--token",
            paramLabel = "TOKEN",
            defaultValue = "${env:MURMUR_HTTP_TOKEN}",
            description =
                    "the node's HTTP token, or a user's token (default: MURMUR_HTTP_TOKEN, or the token in a local"
                            + " node's data directory)")
    private @Nullable String token;

    @Option(names = "--token-file", paramLabel = "FILE", description = "file that contains the token")
    private @Nullable Path file;

    /** Returns the token from the options or the environment, or null. */
    @Nullable
    String configured() throws IOException {
        return file != null ? read(file) : token == null || token.isEmpty() ? null : token;
    }

    /**
     * Reads the token from a node's data directory. The node must run on this machine: a remote node could otherwise
     * name any directory and receive a local token.
     *
     * @param config the node's {@code /config} response
     */
    static String readLocalToken(String host, EffectiveConfig config) throws IOException {
        String node = "node '" + config.node() + "'";

        for (Setting setting : new Setting[] {Setting.HTTP_TOKEN, Setting.HTTP_TOKEN_FILE}) {
            if (!config.setting(setting).value().isEmpty()) {
                throw new IOException("the token of " + node + " is configured by the setting " + setting.key()
                        + " (from " + config.setting(setting).source() + ")" + REMEDY);
            }
        }
        if (Addresses.resolve(host).stream().noneMatch(Addresses::isLocal)) {
            throw new IOException(
                    "the token of " + node + " is in its data directory on another machine, " + host + REMEDY);
        }
        return read(Path.of(config.data(), FILE));
    }

    private static String read(Path file) throws IOException {
        try {
            return Setting.token(LoginOptions.readSecret(file).strip());
        } catch (NoSuchFileException e) {
            throw new IOException("the token file " + file + " does not exist" + REMEDY, e);
        } catch (AccessDeniedException e) {
            throw new IOException(
                    "the token in " + file + " is readable for the node's user only: run this as that user, or"
                            + REMEDY.substring(1),
                    e);
        } catch (IllegalArgumentException e) {
            throw new IOException(file + " contains no valid token: " + e.getMessage() + REMEDY, e);
        }
    }
}
