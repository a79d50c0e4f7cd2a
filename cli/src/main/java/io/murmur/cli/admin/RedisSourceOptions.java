package io.murmur.cli.admin;

import com.google.common.base.Strings;
import io.murmur.cli.common.LoginOptions;
import io.murmur.migration.SourceUrl;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.RedisSource;
import io.murmur.security.PrivateKeys;
import io.murmur.transport.ReloadingSslContext;
import java.io.IOException;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options for logging in to the Redis server of a migration. */
final class RedisSourceOptions {
    @Option(
            names = "--source-password-file",
            paramLabel = "FILE",
            description = "a file whose first line is the password for Redis (or: MURMUR_SOURCE_PASSWORD)")
    private @Nullable Path passwordFile;

    @Option(
            names = "--source-tls-trust",
            paramLabel = "FILE",
            description = "PEM file with the CA certificates for rediss:// (default: those of the JDK)")
    private @Nullable Path trust;

    @Option(
            names = "--source-tls-cert",
            paramLabel = "FILE",
            description = "PEM file with a client certificate for Redis")
    private @Nullable Path certificate;

    @Option(names = "--source-tls-key", paramLabel = "FILE", description = "PEM file with that certificate's key")
    private @Nullable Path key;

    @Option(names = "--sentinel-user", paramLabel = "NAME", description = "user name for the Sentinels")
    private @Nullable String sentinelUser;

    @Option(
            names = "--sentinel-password-file",
            paramLabel = "FILE",
            description = "a file whose first line is the password for the Sentinels (or: MURMUR_SENTINEL_PASSWORD)")
    private @Nullable Path sentinelPasswordFile;

    /** Returns the source at a URL. A password in the URL takes precedence over the file and the environment. */
    RedisSource source(SourceUrl url) throws IOException {
        SSLContext tls = tls(url);
        RedisLogin login = login(tls, url.user(), url.password(), passwordFile, "SOURCE");
        String masterName = url.masterName();
        return masterName == null
                ? new RedisSource(url.addresses().getFirst(), login)
                : new RedisSource(
                        url.addresses(),
                        masterName,
                        login(tls, sentinelUser, null, sentinelPasswordFile, "SENTINEL"),
                        login);
    }

    private static RedisLogin login(
            @Nullable SSLContext tls, @Nullable String user, @Nullable String given, @Nullable Path file, String server)
            throws IOException {
        String variable = "MURMUR_" + server + "_PASSWORD";
        String password = given != null
                ? given
                : file != null ? LoginOptions.firstLine(file) : Strings.emptyToNull(System.getenv(variable));
        if (user != null && password == null) {
            // In some clients' URLs, a single word is the password, so it is not printed.
            throw new IOException("the user needs a password, in --" + server.toLowerCase(Locale.ROOT)
                    + "-password-file or in " + variable);
        }
        return new RedisLogin(tls, user, password);
    }

    /** Returns the TLS context, or null to connect without TLS. */
    private @Nullable SSLContext tls(SourceUrl url) throws IOException {
        boolean hasCertificate = certificate != null || key != null;
        if (!url.usesTls()) {
            if (trust != null || hasCertificate) {
                throw new IOException("the --source-tls options need a URL that starts with rediss");
            }
            return null;
        }
        if (hasCertificate) {
            if (certificate == null || key == null) {
                throw new IOException("a client certificate needs both --source-tls-cert and --source-tls-key");
            }
            return ReloadingSslContext.of(trust, certificate, key, PrivateKeys::read);
        }
        try {
            return trust == null ? SSLContext.getDefault() : ReloadingSslContext.of(trust);
        } catch (NoSuchAlgorithmException e) {
            throw new IOException("cannot use the JDK's CA certificates; pass --source-tls-trust", e);
        }
    }
}
