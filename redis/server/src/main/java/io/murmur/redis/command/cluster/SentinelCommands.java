package io.murmur.redis.command.cluster;

import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.NodeEndpoint;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Emulates Redis Sentinel, so that clients without cluster support can fail over. Each client is assigned one node as
 * its master ({@link SentinelMasterSelector}). {@link SentinelNotifier} notifies
 * subscribers of failovers. Any master name is accepted.
 */
public final class SentinelCommands implements CommandGroup {

    private static final String NO_MASTER = "ERR No such master with that name";

    private final RedisTopology.Source source;
    private final LongSupplier wallMillis;

    /**
     * Creates the SENTINEL commands.
     *
     * @param wallMillis supplies the time in milliseconds since the Unix epoch
     */
    public SentinelCommands(RedisTopology.Source source, LongSupplier wallMillis) {
        this.source = source;
        this.wallMillis = wallMillis;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("sentinel|get-master-addr-by-name", masterQuery(this::address));
        handlers.add("sentinel|get-primary-addr-by-name", masterQuery(this::address));
        handlers.add("sentinel|master", masterQuery(this::master));
        handlers.add("sentinel|primary", masterQuery(this::master));
        handlers.add("sentinel|replicas", masterQuery(this::replicas));
        handlers.add("sentinel|slaves", masterQuery(this::replicas));
        handlers.add("sentinel|sentinels", this::sentinels);
        handlers.add("sentinel|ckquorum", masterQuery(this::checkQuorum));
        handlers.add("sentinel|masters", this::masters);
        handlers.add("sentinel|primaries", this::masters);
        handlers.add("sentinel|myid", this::myId);
        for (String name : List.of("config", "failover", "flushconfig", "monitor", "remove", "reset", "set")) {
            handlers.add("sentinel|" + name, CommandSupport.unsupported("there is no leader to monitor or fail over"));
        }
    }

    private Command.Handler masterQuery(BiConsumer<CommandCall, RedisTopology> handler) {
        return call -> {
            call.session().setMasterName(call.request().truncated(2));
            CommandSupport.onResult(topologyFor(call.session()), call, topology -> handler.accept(call, topology));
        };
    }

    private CompletableFuture<RedisTopology> topologyFor(ClientSession session) {
        boolean isExternal = session.connection().isExternal();
        return source.fetch().thenApply(topology -> topology.forClient(isExternal));
    }

    private @Nullable NodeEndpoint masterOf(ClientSession session, RedisTopology topology) {
        return SentinelMasterSelector.of(
                topology, session.masterName(), session.connection().host(), wallMillis.getAsLong());
    }

    private void address(CommandCall call, RedisTopology topology) {
        NodeEndpoint master = masterOf(call.session(), topology);
        call.reply(
                master == null
                        ? Reply.NIL_ARRAY
                        : Reply.array(
                                Reply.bulk(master.member().host()), Reply.bulk(Integer.toString(master.respPort()))));
    }

    private void master(CommandCall call, RedisTopology topology) {
        NodeEndpoint master = masterOf(call.session(), topology);
        if (master == null) {
            throw new CommandException(NO_MASTER);
        }
        call.reply(describe(master, call.session().masterName(), topology));
    }

    /** Also lists each zone and region, because some clients look up their master name here. */
    private void masters(CommandCall call) {
        CommandSupport.onResult(topologyFor(call.session()), call, topology -> {
            Set<String> names = new LinkedHashSet<>(List.of(call.session().masterName()));
            topology.endpoints()
                    .values()
                    .forEach(node -> Collections.addAll(
                            names, node.member().zone(), node.member().region()));
            List<Reply> masters = new ArrayList<>();
            for (String name : names) {
                NodeEndpoint master = SentinelMasterSelector.of(
                        topology, name, call.session().connection().host(), wallMillis.getAsLong());
                if (master != null) {
                    masters.add(describe(master, name, topology));
                }
            }
            call.reply(new Reply.Array(masters));
        });
    }

    private static Reply describe(NodeEndpoint master, String name, RedisTopology topology) {
        int others = topology.endpoints().size() - 1;
        return node(
                name,
                master,
                "master",
                Map.entry("info-refresh", "0"),
                Map.entry("role-reported", "master"),
                Map.entry("role-reported-time", "0"),
                Map.entry("config-epoch", Long.toString(topology.epoch())),
                Map.entry("num-slaves", "0"),
                Map.entry("num-other-sentinels", Integer.toString(others)),
                Map.entry("quorum", Integer.toString(topology.endpoints().size() / 2 + 1)),
                Map.entry("failover-timeout", "180000"),
                Map.entry("parallel-syncs", "1"));
    }

    /** Lists none: every node reports the role of a master, so a client that checks it would reconnect forever. */
    private void replicas(CommandCall call, RedisTopology topology) {
        NodeEndpoint master = masterOf(call.session(), topology);
        if (master == null) {
            throw new CommandException(NO_MASTER);
        }
        call.reply(new Reply.Array(List.of()));
    }

    /** Lists the other nodes as sentinels. Includes dead nodes, so that clients can use them after they recover. */
    private void sentinels(CommandCall call) {
        call.session().setMasterName(call.request().truncated(2));
        ClientSession.Connection connection = call.session().connection();
        CommandSupport.onResult(source.fetch(), call, topology -> {
            List<NodeEndpoint> all = topology.sentinels(connection.isExternal());
            call.reply(new Reply.Array(all.stream()
                    .filter(node -> !node.member().id().equals(topology.self()))
                    .map(node -> node(
                            node.id(),
                            node,
                            "sentinel",
                            Map.entry("last-hello-message", "0"),
                            Map.entry("voted-leader", "?"),
                            Map.entry("voted-leader-epoch", "0")))
                    .toList()));
        });
    }

    /** Returns the fields of {@code INFO sentinel}. The future completes on the session's event loop. */
    public CompletableFuture<Map<String, Object>> info(ClientSession session) {
        return topologyFor(session).thenApplyAsync(topology -> info(session, topology), session.loop());
    }

    private Map<String, Object> info(ClientSession session, RedisTopology topology) {
        NodeEndpoint master = masterOf(session, topology);
        Map<String, Object> lines = new LinkedHashMap<>();
        lines.put("sentinel_masters", master == null ? 0 : 1);
        lines.put("sentinel_tilt", 0);
        if (master != null) {

            lines.put(
                    "master0",
                    "name=" + session.masterName() + ",status=ok,address=" + master.address() + ",slaves=0,sentinels="
                            + topology.endpoints().size());
        }
        return lines;
    }

    private void checkQuorum(CommandCall call, RedisTopology topology) {
        int alive = SentinelMasterSelector.serving(topology).size();
        call.reply(
                topology.isAtLeastHalfAlive()
                        ? new Reply.Simple("OK " + alive + " usable Sentinels. Quorum and failover authorization can be"
                                + " reached")
                        : new Reply.Failed("NOQUORUM " + alive + " usable Sentinels. Not enough available Sentinels to"
                                + " reach the majority"));
    }

    private void myId(CommandCall call) {
        CommandSupport.onResult(
                source.fetch(), call, topology -> call.reply(Reply.bulk(RedisTopology.id(topology.self()))));
    }

    /** Describes a node with the common Sentinel fields, followed by the fields specific to its role. */
    @SafeVarargs
    private static Reply node(String name, NodeEndpoint node, String role, Map.Entry<String, String>... roleFields) {
        List<Map.Entry<Reply, Reply>> fields = new ArrayList<>(List.of(
                field("name", name),
                field("ip", node.member().host()),
                field("port", Integer.toString(node.respPort())),
                field("runid", node.id()),
                field("flags", node.isAlive() ? role : role + ",s_down,disconnected"),
                field("link-pending-commands", "0"),
                field("link-refcount", "1"),
                field("last-ping-sent", "0"),
                field("last-ok-ping-reply", "0"),
                field("last-ping-reply", "0"),
                field("down-after-milliseconds", "5000")));
        for (Map.Entry<String, String> entry : roleFields) {
            fields.add(field(entry.getKey(), entry.getValue()));
        }
        return new Reply.Pairs(fields);
    }

    private static Map.Entry<Reply, Reply> field(String name, String value) {
        return CommandSupport.pair(name, Reply.bulk(value));
    }
}
