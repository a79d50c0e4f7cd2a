package io.murmur.redis.command.cluster;

import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.Place;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * SENTINEL: each node answers as a Redis Sentinel, and names the node that this client is to go to as the master ({@link MasterChoice}), the
 * others as its replicas. So clients that know one address move on by themselves; those that wait to be told are told by {@link
 * MasterNotices}. Whatever name a client has for its master is right.
 */
public final class SentinelCommands implements CommandGroup {

    private static final String NO_MASTER = "ERR No such master with that name";

    private final RedisTopology.Source source;
    private final LongSupplier wallMillis;

    /** @param wallMillis since the Unix epoch */
    public SentinelCommands(RedisTopology.Source source, LongSupplier wallMillis) {
        this.source = source;
        this.wallMillis = wallMillis;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.CLUSTER;
    }

    @Override
    public List<Command> commands() {
        List<Command> all = new ArrayList<>(List.of(
                asking("get-master-addr-by-name", "Where the node is that this client is to go to.", this::address),
                asking("master", "The node that this client is to go to.", this::master),
                asking("replicas", "The other living nodes; each takes reads and writes.", this::replicas),
                asking("slaves", "The other living nodes; each takes reads and writes.", this::replicas),
                asking("sentinels", "The other nodes, each of which answers SENTINEL.", this::sentinels),
                asking("ckquorum", "Whether at least half of the nodes are alive.", this::checkQuorum),
                Command.plain("sentinel|masters", 2, "2.8.4", "The node that this client is to go to.", this::masters),
                Command.plain("sentinel|myid", 2, "6.2.0", "The id of this node.", this::myId),
                Command.help(
                        "sentinel",
                        "6.2.0",
                        "CKQUORUM <master-name>",
                        "    Check whether at least half of the nodes are alive.",
                        "GET-MASTER-ADDR-BY-NAME <master-name>",
                        "    Return the ip and port of the node that this client is to go to.",
                        "MASTER <master-name>",
                        "MASTERS",
                        "    Show the state of that node.",
                        "MYID",
                        "    Show the id of this node.",
                        "REPLICAS <master-name>",
                        "    Show the other living nodes.",
                        "SENTINELS <master-name>",
                        "    Show the other nodes, each of which answers SENTINEL.")));
        for (String name : List.of("config", "failover", "flushconfig", "monitor", "remove", "reset", "set")) {
            all.add(Command.plain(
                    "sentinel|" + name,
                    -2,
                    "2.8.4",
                    "Refused: nodes are alike, and there is nothing to fail over.",
                    call -> call.refuse("ERR SENTINEL " + name.toUpperCase(Locale.ROOT)
                            + " is not supported: nodes are alike, and there is nothing to fail over")));
        }
        return List.of(Command.holding("sentinel", "2.8.4", "Which node to go to, as Redis Sentinel tells it.", all));
    }

    private Command asking(String name, String summary, BiConsumer<CommandCall, RedisTopology> answer) {
        return Command.plain("sentinel|" + name, 3, "2.8.4", summary, call -> {
            call.session().askedFor(call.request().clipped(2));
            ServerWords.when(source.look(), call, topology -> answer.accept(call, topology));
        });
    }

    private @Nullable Place masterOf(ClientSession session, RedisTopology topology) {
        return MasterChoice.of(topology, session.masterName(), session.line().host(), wallMillis.getAsLong());
    }

    private void address(CommandCall call, RedisTopology topology) {
        Place master = masterOf(call.session(), topology);
        call.answer(
                master == null
                        ? Reply.NIL_ITEMS
                        : ServerWords.items(List.of(
                                ServerWords.bulk(master.member().host()),
                                ServerWords.bulk(Integer.toString(master.respPort())))));
    }

    private void master(CommandCall call, RedisTopology topology) {
        Place master = masterOf(call.session(), topology);
        if (master == null) {
            throw new CommandRefusal(NO_MASTER);
        }
        call.answer(describe(master, call.session().masterName(), topology));
    }

    private void masters(CommandCall call) {
        ServerWords.when(source.look(), call, topology -> {
            Place master = masterOf(call.session(), topology);
            String name = MasterNotices.nameFor(call.session());
            call.answer(ServerWords.items(master == null ? List.of() : List.of(describe(master, name, topology))));
        });
    }

    private static Reply describe(Place master, String name, RedisTopology topology) {
        int others = topology.places().size() - 1;
        return node(
                name,
                master,
                "master",
                Map.entry("role-reported", "master"),
                Map.entry("config-epoch", Long.toString(topology.epoch())),
                Map.entry(
                        "num-slaves",
                        Integer.toString(MasterChoice.serving(topology).size() - 1)),
                Map.entry("num-other-sentinels", Integer.toString(others)),
                Map.entry("quorum", Integer.toString(topology.places().size() / 2 + 1)));
    }

    private void replicas(CommandCall call, RedisTopology topology) {
        Place master = masterOf(call.session(), topology);
        if (master == null) {
            throw new CommandRefusal(NO_MASTER);
        }
        call.answer(ServerWords.items(MasterChoice.serving(topology).stream()
                .filter(place -> !place.equals(master))
                .map(place -> node(
                        address(place),
                        place,
                        "slave",
                        Map.entry("role-reported", "slave"),
                        Map.entry("master-link-down-time", "0"),
                        Map.entry("master-link-status", "ok"),
                        Map.entry("master-host", master.member().host()),
                        Map.entry("master-port", Integer.toString(master.respPort())),
                        Map.entry("slave-priority", "100"),
                        Map.entry("slave-repl-offset", "0"),
                        Map.entry("replica-announced", "1")))
                .toList()));
    }

    /** The dead too: whoever is given them asks them when they are back. */
    private void sentinels(CommandCall call, RedisTopology topology) {
        call.answer(ServerWords.items(topology.places().values().stream()
                .filter(place -> !place.member().id().equals(topology.self()) && place.respPort() != 0)
                .map(place -> node(
                        place.id(),
                        place,
                        "sentinel",
                        Map.entry("last-hello-message", "0"),
                        Map.entry("voted-leader", "?"),
                        Map.entry("voted-leader-epoch", "0")))
                .toList()));
    }

    private void checkQuorum(CommandCall call, RedisTopology topology) {
        int alive = MasterChoice.serving(topology).size();
        call.answer(
                topology.hasHalf()
                        ? new Reply.Simple("OK " + alive + " usable Sentinels. Quorum and failover authorization can be"
                                + " reached")
                        : new Reply.Failed("NOQUORUM " + alive + " usable Sentinels. Not enough available Sentinels to"
                                + " reach the majority"));
    }

    private void myId(CommandCall call) {
        ServerWords.when(
                source.look(), call, topology -> call.answer(ServerWords.bulk(RedisTopology.id(topology.self()))));
    }

    private static String address(Place place) {
        return place.member().host() + ":" + place.respPort();
    }

    /** The fields that Sentinel has of every node, and those of its kind. */
    @SafeVarargs
    private static Reply node(String name, Place place, String kind, Map.Entry<String, String>... more) {
        List<Map.Entry<Reply, Reply>> fields = new ArrayList<>(List.of(
                field("name", name),
                field("ip", place.member().host()),
                field("port", Integer.toString(place.respPort())),
                field("runid", place.id()),
                field("flags", place.isAlive() ? kind : kind + ",s_down,disconnected"),
                field("link-pending-commands", "0"),
                field("link-refcount", "1"),
                field("last-ping-sent", "0"),
                field("last-ok-ping-reply", "0"),
                field("last-ping-reply", "0"),
                field("down-after-milliseconds", "5000")));
        for (Map.Entry<String, String> one : more) {
            fields.add(field(one.getKey(), one.getValue()));
        }
        return new Reply.Pairs(fields);
    }

    private static Map.Entry<Reply, Reply> field(String name, String value) {
        return ServerWords.pair(name, ServerWords.bulk(value));
    }
}
