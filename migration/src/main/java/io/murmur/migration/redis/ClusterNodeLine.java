package io.murmur.migration.redis;

import io.murmur.model.Slots;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import redis.clients.jedis.HostAndPort;

/**
 * A line of the reply to {@code CLUSTER NODES}.
 *
 * @param address has the node's host name if it announces one, because a TLS certificate usually has only that name
 * @param masterId the ID of a replica's master
 * @param leavingSlots the slots whose keys are moving to another node; a node reports them only for itself
 */
record ClusterNodeLine(
        String id,
        HostAndPort address,
        String ip,
        Set<String> flags,
        String masterId,
        BitSet slots,
        BitSet leavingSlots) {
    private static final int FIRST_SLOT_FIELD = 8;

    /** Parses the reply of the node at {@code asked}. Omits nodes that have not joined yet. */
    static List<ClusterNodeLine> parseAll(String reply, HostAndPort asked) {
        return reply.lines()
                .filter(line -> !line.isBlank())
                .map(line -> parse(line.split(" ", -1), asked))
                .filter(node -> !node.flags.contains("handshake"))
                .toList();
    }

    private static ClusterNodeLine parse(String[] fields, HostAndPort asked) {
        // The format is ip:port@bus-port[,hostname[,name=value]...], and an IPv6 address has no brackets.
        String[] names = fields[1].split(",", -1);
        String endpoint = names[0].split("@", -1)[0];
        int colon = endpoint.lastIndexOf(':');
        String ip = endpoint.substring(0, colon);
        String host = names.length > 1 && !names[1].isEmpty() ? names[1] : ip;
        // A node learns its own IP address only when it meets another node.
        HostAndPort address = new HostAndPort(
                host.isEmpty() ? asked.getHost() : host, Integer.parseInt(endpoint.substring(colon + 1)));
        BitSet slots = new BitSet(Slots.COUNT);
        BitSet leavingSlots = new BitSet();
        for (int i = FIRST_SLOT_FIELD; i < fields.length; i++) {
            String[] range = fields[i].split("-", -1);
            if (fields[i].contains("->-")) {
                leavingSlots.set(Integer.parseInt(range[0].substring(1)));
            } else if (!fields[i].startsWith("[")) {
                slots.set(Integer.parseInt(range[0]), Integer.parseInt(range[range.length - 1]) + 1);
            }
        }
        Set<String> flags = Set.of(fields[2].split(",", -1));
        return new ClusterNodeLine(fields[0], address, ip, flags, fields[3], slots, leavingSlots);
    }

    /** Returns whether the node that replied can reach this one. */
    boolean isLive() {
        return !flags.contains("fail") && !flags.contains("fail?") && !flags.contains("noaddr");
    }
}
