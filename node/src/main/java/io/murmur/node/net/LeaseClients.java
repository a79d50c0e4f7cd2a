package io.murmur.node.net;

import com.google.common.cache.CacheBuilder;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Remembers which Java client has obtained each lease through this node, because the record of a lock names no client.
 * An entry outlives its connection, so it also identifies a holder that has died. Thread-safe.
 */
public final class LeaseClients {

    /** A lease that is forgotten because of this limit returns with its next renewal. */
    private static final int MAX_LEASES = 4096;

    private final Map<Long, String> clientsByClaim = CacheBuilder.newBuilder()
            .maximumSize(MAX_LEASES)
            .<Long, String>build()
            .asMap();

    /** Records the outcome of a request, and ignores requests that do not concern a lease. */
    void onReply(ClientRequest request, ClientReply reply, String client) {
        if (!(request instanceof ClientRequest.AtomicUpdate update)) {
            return;
        }
        boolean isGranted = reply instanceof ClientReply.One one
                && one.result() instanceof ClientReply.Changed changed
                && changed.applied();
        switch (update.operation()) {
            case AtomicOperation.AcquireLease acquire when isGranted -> clientsByClaim.put(acquire.claim(), client);
            case AtomicOperation.RenewLease renew when isGranted -> clientsByClaim.put(renew.claim(), client);
            case AtomicOperation.ReleaseLease release -> clientsByClaim.remove(release.claim());
            default -> {}
        }
    }

    /** Returns the claims of the unreleased leases, by the description of their client. */
    public Map<String, List<Long>> claimsByClient() {
        return clientsByClaim.entrySet().stream()
                .collect(Collectors.groupingBy(
                        Map.Entry::getValue, Collectors.mapping(Map.Entry::getKey, Collectors.toList())));
    }
}
