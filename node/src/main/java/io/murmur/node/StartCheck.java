package io.murmur.node;

import io.murmur.engine.Engine;
import io.murmur.node.config.AuditSettings;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.config.SecurityChoice;
import io.murmur.node.net.Server;
import io.murmur.security.Security;
import io.murmur.spi.Fatal;
import io.murmur.spi.OperatorException;
import io.murmur.storage.file.FileDisk;
import io.murmur.transport.Addresses;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Checks a configuration against this machine. Changes nothing, so the node may be running. All methods block. */
public final class StartCheck {

    private StartCheck() {}

    /**
     * Checks the addresses, and the files and directories that the settings name.
     *
     * @param warnings receives the problems that do not prevent a start
     * @throws OperatorException if a setting or a file must be corrected
     * @throws IOException if a later start may succeed, because the network, the clock or a certificate changes
     */
    public static void checkSettings(NodeConfiguration configuration, Consumer<String> warnings) throws IOException {
        checkReachable(configuration, warnings);
        SecurityChoice.warnOfUnusedSettings(configuration, warnings);
        checkWritable(configuration.data(), "data");
        AuditSettings audit = configuration.audit();
        if (audit != null && audit.directory() != null) {
            checkWritable(audit.directory(), "audit.log");
        }
        try {
            if (configuration.httpTokenFile() != null) {
                HttpToken.of(configuration);
            }
            if (configuration.security() != null) {
                Security.check(configuration.security(), Instant.now());
            }
        } catch (IOException e) {
            boolean mayChange = e.getCause() instanceof CertificateNotYetValidException
                    || e.getCause() instanceof CertificateExpiredException;
            throw mayChange ? e : new OperatorException(String.valueOf(e.getMessage()));
        }
        Server.localAddress(configuration.host(), "host");
        Server.localAddress(configuration.httpHost(), "http.host");
    }

    private static void checkReachable(NodeConfiguration configuration, Consumer<String> warnings)
            throws OperatorException {
        if (Addresses.isWildcard(configuration.advertisedHost())) {
            warnings.accept("'host' is " + configuration.host() + ", which other nodes and Redis cluster clients"
                    + " cannot connect to; set 'advertised-host' to an address of this machine before you add them");
        }
        boolean advertisesLoopback = Addresses.isLoopback(configuration.advertisedHost());
        if (!advertisesLoopback && !resolvesOnlyTo(configuration.host(), InetAddress::isLoopbackAddress)) {
            return;
        }
        for (String seed : configuration.otherSeeds()) {
            if (resolvesOnlyTo(Addresses.hostOf(seed), address -> !Addresses.isLocal(address))) {
                String problem = "the seed " + seed + " is on another machine, which cannot reach this node's loopback"
                        + " address; set 'host' and 'advertised-host' to addresses that it can reach";
                if (advertisesLoopback) {
                    throw new OperatorException(problem);
                }
                warnings.accept(problem + ", unless a proxy forwards " + configuration.address());
                return;
            }
        }
    }

    private static boolean resolvesOnlyTo(String host, Predicate<InetAddress> kind) {
        List<InetAddress> addresses = Addresses.resolve(host);
        return !addresses.isEmpty() && addresses.stream().allMatch(kind);
    }

    private static void checkWritable(Path directory, String key) throws OperatorException {
        Path existing = directory.toAbsolutePath();
        while (Files.notExists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        if (!Files.isDirectory(existing) || !Files.isWritable(existing)) {
            throw new OperatorException("the directory " + directory + " cannot be written; grant this user write"
                    + " access, or choose another with '" + key + "'");
        }
    }

    /**
     * Checks that the data directory, if there is one, suits this release and these settings. Reads only its ring.
     *
     * @throws OperatorException if it does not
     */
    public static void checkData(NodeConfiguration configuration) throws IOException {
        if (Files.exists(configuration.data())) {
            Fatal fatal = (reason, cause) -> {
                throw new IllegalStateException(reason, cause);
            };
            try (FileDisk disk = FileDisk.openReadOnly(configuration.data())) {
                checkRing(configuration, disk, fatal);
            }
        }
    }

    /** Checks the ring in an open data directory; see {@link Engine#checkStoredRing}. */
    static void checkRing(NodeConfiguration configuration, FileDisk disk, Fatal fatal) throws IOException {
        Engine.checkStoredRing(
                disk, fatal, configuration.isStandalone(), configuration.partitions(), configuration.fixedSettings());
    }
}
