package io.murmur.redis.command.cluster;

import static io.murmur.redis.resp.CommandException.check;

import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.NodeEndpoint;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.transport.Tls;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Implements CLUSTER, from which cluster-aware clients learn which nodes serve each slot. */
public final class ClusterCommands implements CommandGroup {

    private static final Set<String> CLUSTER_MODE_COMMANDS = Set.of("asking", "cluster", "clusterscan");

    private final RedisTopology.Source source;

    /** The latest reply for each combination of subcommand, replication factor and client network. */
    private final Map<String, CachedReply> cachedReplies = new ConcurrentHashMap<>();

    public ClusterCommands(RedisTopology.Source source) {
        this.source = source;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("readonly", call -> readOnly(call, true));
        handlers.add("readwrite", call -> readOnly(call, false));
        handlers.add("asking", call -> call.reply(Reply.OK));
        handlers.add("cluster|slots", caching("slots", ClusterCommands::slots));
        handlers.add("cluster|shards", this::shards);
        handlers.add("cluster|nodes", caching("nodes", ClusterCommands::nodes));
        handlers.add("cluster|info", caching("info", ClusterCommands::info));
        handlers.add("cluster|myid", this::myId);
        handlers.add(
                "cluster|keyslot",
                call -> call.reply(Reply.number(Slots.of(call.request().argument(2)))));

        handlers.add("cluster|replicas", this::replicas);
        handlers.add("cluster|slaves", this::replicas);
        handlers.add("cluster|links", call -> call.reply(Reply.EMPTY_ARRAY));
        handlers.add("cluster|count-failure-reports", call -> call.reply(Reply.ZERO));
        Command.Handler unsupported = CommandSupport.unsupported(
                "Murmur manages the ring itself; use the './murmur' command-line tool to change it");
        for (String name : List.of(
                "meet",
                "forget",
                "failover",
                "addslots",
                "addslotsrange",
                "delslots",
                "delslotsrange",
                "setslot",
                "replicate",
                "reset",
                "saveconfig",
                "bumpepoch",
                "flushslots",
                "set-config-epoch")) {
            handlers.add("cluster|" + name, unsupported);
        }
    }

    /** Makes a command of Redis Cluster fail on a standalone port, as in Valkey. Returns other commands unchanged. */
    public static Command requiringClusterMode(Command command) {
        if (!CLUSTER_MODE_COMMANDS.contains(command.topLevelName())
                || command.name().equals("cluster|keyslot")) {
            return command;
        }
        return command.withHandler(call -> {
            check(call.session().connection().mode().isCluster(), "ERR This instance has cluster support disabled");
            command.handler().run(call);
        });
    }

    private static void readOnly(CommandCall call, boolean isReadOnly) {
        call.afterCommit(() -> call.session().readOnly(isReadOnly));
        call.reply(Reply.OK);
    }

    // ---- topology

    /** Formats the cluster topology as a reply. */
    private interface TopologyFormatter {
        Reply of(RedisTopology topology, List<SlotMap.Range> ranges);
    }

    /** A cached reply and the topology from which it was built. */
    private record CachedReply(RedisTopology topology, Reply reply) {}

    /** Returns a handler that caches its reply until the topology changes, because clients poll every few seconds. */
    private Command.Handler caching(String name, TopologyFormatter formatter) {
        return call -> reply(call, name, formatter);
    }

    private void reply(CommandCall call, String name, TopologyFormatter formatter) {
        CommandSupport.onResult(source.fetch(), call, whole -> {
            boolean isLocal = call.levels().isLocalSerial();
            boolean isExternal = call.session().connection().isExternal();
            RedisTopology visible = isLocal ? whole.withinLocalRegion() : whole;
            RedisTopology topology = visible.forClusterClient(isExternal);
            int replicas = call.session().cache().replicas();
            CachedReply cached = cachedReplies.compute(
                    name + replicas + isLocal + isExternal,
                    (key, last) -> last != null && last.topology().equals(topology)
                            ? last
                            : new CachedReply(topology, formatter.of(topology, SlotMap.of(topology, replicas))));
            call.reply(cached.reply());
        });
    }

    /**
     * Builds the CLUSTER SLOTS reply. It lists no replicas, because a Redis node has only one role. Valkey GLIDE, for
     * example, treats masters that share a replica as one shard.
     */
    private static Reply slots(RedisTopology topology, List<SlotMap.Range> ranges) {
        List<SlotMap.Range> merged = SlotMap.byMaster(ranges).values().stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparingInt(SlotMap.Range::first))
                .toList();
        return Reply.arrayOf(merged, range -> {
            NodeEndpoint master = range.owners().getFirst();
            return Reply.array(
                    Reply.number(range.first()),
                    Reply.number(range.last()),
                    Reply.array(
                            Reply.bulk(master.member().host()),
                            Reply.number(master.respPort()),
                            Reply.bulk(master.id()),
                            Reply.EMPTY_ARRAY));
        });
    }

    /** Handles CLUSTER SHARDS. While security is optional, each client is given the kind of port that it uses. */
    private void shards(CommandCall call) {
        String portField = Tls.isUsedBy(call.session().connection().channel()) ? "tls-port" : "port";
        reply(call, "shards " + portField, (topology, ranges) -> shards(ranges, portField));
    }

    /** Builds the CLUSTER SHARDS reply, with one shard for each master. */
    private static Reply shards(List<SlotMap.Range> ranges, String portField) {
        List<Reply> shards = new ArrayList<>();
        for (List<SlotMap.Range> owned : SlotMap.byMaster(ranges).values()) {
            List<Reply> slots = new ArrayList<>();
            for (SlotMap.Range range : owned) {
                slots.add(Reply.number(range.first()));
                slots.add(Reply.number(range.last()));
            }
            shards.add(new Reply.Pairs(List.of(
                    CommandSupport.pair("slots", new Reply.Array(slots)),
                    CommandSupport.pair(
                            "nodes",
                            Reply.array(shardNode(owned.getFirst().owners().getFirst(), portField))))));
        }
        return new Reply.Array(shards);
    }

    private static Reply shardNode(NodeEndpoint node, String portField) {
        String host = node.member().host();
        return new Reply.Pairs(List.of(
                CommandSupport.pair("id", Reply.bulk(node.id())),
                CommandSupport.pair(portField, Reply.number(node.respPort())),
                CommandSupport.pair("ip", Reply.bulk(host)),
                CommandSupport.pair("endpoint", Reply.bulk(host)),
                CommandSupport.pair("role", Reply.bulk("master")),
                CommandSupport.pair("replication-offset", Reply.ZERO),
                CommandSupport.pair("health", Reply.bulk(node.isAlive() ? "online" : "failed"))));
    }

    /**
     * Builds the CLUSTER NODES reply. Lists serving nodes, and stopping nodes without slots. Unlike Redis, it omits
     * failed nodes: Lettuce would queue commands for a node marked as failed until it recovers. When a node is no
     * longer listed, Lettuce closes the connection immediately and fails the commands in flight.
     *
     * <p>Nodes of other regions are listed only if they have slots. They have their own slot map, so a client that asks
     * every master would see each key once per region.
     *
     * <p>A node must list itself, and Lettuce prefers the reply that lists the most nodes it knows. A node therefore
     * replies with an error until its peers know its address.
     */
    private static Reply nodes(RedisTopology topology, List<SlotMap.Range> ranges) {
        NodeEndpoint self = topology.endpoints().get(topology.self());
        if (self != null && !self.isAlive() && !self.isStopping()) {
            return new Reply.Failed(
                    "CLUSTERDOWN this node has just started and is not yet known to its peers; try another node");
        }
        Map<NodeId, List<SlotMap.Range>> owned = SlotMap.byMaster(ranges);
        StringBuilder text = new StringBuilder();
        for (NodeEndpoint node : topology.endpoints().values()) {
            NodeId id = node.member().id();
            boolean isSelf = id.equals(topology.self());
            boolean isRelevant = topology.isInLocalRegion(node) || owned.containsKey(id);
            if (!isSelf && !(isRelevant && (node.isServing() || node.isStopping()))) {
                continue;
            }
            text.append(node.id())
                    .append(' ')
                    .append(node.member().host())
                    .append(':')
                    .append(node.respPort())
                    .append('@')
                    .append(node.member().port())
                    .append(isSelf ? " myself,master" : " master")
                    .append(" - 0 0 ")
                    .append(topology.epoch())
                    .append(" connected");
            for (SlotMap.Range range : owned.getOrDefault(id, List.of())) {
                text.append(' ').append(range.first());
                if (range.last() > range.first()) {
                    text.append('-').append(range.last());
                }
            }
            text.append('\n');
        }
        return new Reply.Verbatim(text.toString());
    }

    private static Reply info(RedisTopology topology, List<SlotMap.Range> ranges) {
        int served = ranges.stream()
                .filter(range -> range.owners().stream().anyMatch(NodeEndpoint::isServing))
                .mapToInt(range -> range.last() - range.first() + 1)
                .sum();
        int assigned = topology.ring() == null ? 0 : Slots.COUNT;
        Map<String, Object> lines = new LinkedHashMap<>();
        // As in Redis, the minority side of a partition fails, although it may have a replica of each slot.
        boolean isUp = served == Slots.COUNT && topology.withinLocalRegion().isAtLeastHalfAlive();
        lines.put("cluster_state", isUp ? "ok" : "fail");
        lines.put("cluster_slots_assigned", assigned);
        lines.put("cluster_slots_ok", served);
        lines.put("cluster_slots_pfail", 0);
        lines.put("cluster_slots_fail", assigned - served);
        lines.put("cluster_known_nodes", topology.endpoints().size());
        lines.put("cluster_size", SlotMap.byMaster(ranges).size());
        lines.put("cluster_current_epoch", topology.epoch());
        lines.put("cluster_my_epoch", topology.epoch());
        lines.put("cluster_stats_messages_sent", 0);
        lines.put("cluster_stats_messages_received", 0);
        lines.put("total_cluster_links_buffer_limit_exceeded", 0);
        StringBuilder text = new StringBuilder();
        lines.forEach(
                (name, value) -> text.append(name).append(':').append(value).append("\r\n"));
        return new Reply.Verbatim(text.toString());
    }

    private void myId(CommandCall call) {
        CommandSupport.onResult(
                source.fetch(), call, topology -> call.reply(Reply.bulk(RedisTopology.id(topology.self()))));
    }

    /** Handles CLUSTER REPLICAS. The list is always empty, because every node is presented as a master. */
    private void replicas(CommandCall call) {
        CommandSupport.onResult(source.fetch(), call, topology -> {
            String nodeId = call.request().text(2);
            boolean isKnown = topology.endpoints().values().stream()
                    .anyMatch(node -> node.id().equals(nodeId));
            call.reply(
                    isKnown
                            ? Reply.EMPTY_ARRAY
                            : new Reply.Failed(
                                    "ERR Unknown node " + call.request().truncated(2)));
        });
    }
}
