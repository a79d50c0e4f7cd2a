package io.murmur.redis.command.admin;

import io.murmur.model.CacheSettings;
import io.murmur.model.KeyEvent;
import io.murmur.redis.backend.CacheCounts;
import io.murmur.redis.backend.ClusterBackend;
import io.murmur.redis.backend.NodeFacts;
import io.murmur.redis.backend.NodeFacts.Usage;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Glob;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.Command.Flag;
import io.murmur.redis.session.CommandCall;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Commands about what the node is, does and goes by. */
public final class ServerCommands implements CommandGroup {

    private final NodeFacts facts;
    private final Supplier<Clients> clients;
    private final Supplier<Statistics> statistics;
    private final ClusterBackend cluster;
    private final CountsBaseline baseline;

    /**
     * @param clients asked when a command comes
     * @param statistics asked when a command comes
     * @param cluster changes the budget of a connection's cache
     */
    public ServerCommands(
            NodeFacts facts, Supplier<Clients> clients, Supplier<Statistics> statistics, ClusterBackend cluster) {
        this.facts = facts;
        this.clients = clients;
        this.statistics = statistics;
        this.cluster = cluster;
        this.baseline = new CountsBaseline(facts::uses);
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SERVER;
    }

    @Override
    public List<Command> commands() {
        return List.of(
                Command.plain("info", -1, "1.0.0", "How the node is.", this::info),
                Command.plain("time", 1, "2.6.0", "The node's time.", this::time)
                        .with(Flag.FAST),
                Command.plain("role", 1, "2.8.12", "master: no node copies from another.", ServerCommands::role)
                        .with(Flag.FAST),
                Command.plain("lolwut", -1, "5.0.0", "What this is.", call -> call.answer(new Reply.Verbatim(lolwut())))
                        .with(Flag.READONLY, Flag.FAST),
                Command.plain(
                                "debug",
                                -2,
                                "1.0.0",
                                "Refused: nothing is done to a node for tests.",
                                call -> call.refuse("ERR DEBUG is not supported"))
                        .with(Flag.ADMIN),
                Command.holding(
                        "config",
                        "2.0.0",
                        "What the node goes by.",
                        List.of(
                                Command.plain("config|get", -3, "2.0.0", "Settings under Redis' names.", this::get)
                                        .with(Flag.ADMIN),
                                Command.plain(
                                                "config|set",
                                                -4,
                                                "2.0.0",
                                                "Changes the memory and events of the connection's cache, in the whole cluster, and what this node watches.",
                                                this::set)
                                        .with(Flag.ADMIN),
                                Command.plain("config|resetstat", 2, "2.0.0", "Counts anew.", this::resetStatistics)
                                        .with(Flag.ADMIN),
                                Command.plain(
                                                "config|rewrite",
                                                2,
                                                "2.8.0",
                                                "Refused: the file is not written by the node.",
                                                call -> call.refuse("ERR The server is running without a config file"))
                                        .with(Flag.ADMIN),
                                Command.help(
                                        "config",
                                        "5.0.0",
                                        "GET <pattern>",
                                        "    Return parameters matching the glob-like <pattern> and their values.",
                                        "SET <directive> <value>",
                                        "    Set maxmemory, maxmemory-policy, notify-keyspace-events, slowlog-* or latency-monitor-threshold; all else is fixed.",
                                        "RESETSTAT",
                                        "    Reset statistics reported by the INFO command."))));
    }

    private String lolwut() {
        return "Murmur " + facts.profile().release() + ", a cache without a leader\n";
    }

    private void info(CommandCall call) {
        CommandRequest request = call.request();
        List<String> sections = new ArrayList<>();
        for (int place = 1; place < request.size(); place++) {
            sections.add(request.text(place).toLowerCase(Locale.ROOT));
        }
        ClientSession session = call.session();
        CompletableFuture<Map<String, Usage>> inUse = facts.uses();
        CompletableFuture<Map<String, CacheCounts>> sinceReset = baseline.sinceReset();
        CompletableFuture<CacheInfo> ofCache = facts.keys()
                .thenCompose(keys -> inUse.thenCombine(
                        sinceReset,
                        (uses, counts) ->
                                new CacheInfo(facts.caches(), session.cache(), session.user(), keys, uses, counts)));
        ServerWords.when(
                facts.pendingCalls()
                        .thenCombine(
                                clients.get().seen(),
                                (pending, lines) -> ofCache.thenApply(known ->
                                        new InfoPage(facts, clients.get(), lines, statistics.get(), pending, known)))
                        .thenCompose(page -> page),
                call,
                page -> call.answer(new Reply.Verbatim(page.text(sections))));
    }

    private void time(CommandCall call) {
        long millis = facts.clock().unixMillis();
        call.answer(new Reply.Items(List.of(
                ServerWords.bulk(Long.toString(millis / 1000)),
                ServerWords.bulk(Long.toString(millis % 1000 * 1000)))));
    }

    private static void role(CommandCall call) {
        call.answer(new Reply.Items(List.of(ServerWords.bulk("master"), Reply.ZERO, Reply.NONE)));
    }

    // ---- CONFIG

    private SortedMap<String, String> table(CacheSettings cache) {
        SortedMap<String, String> table = ConfigTable.of(facts, clients.get(), cache);
        nodeSettings().addTo(table);
        return table;
    }

    private NodeSettings nodeSettings() {
        return new NodeSettings(statistics.get().watch(), clients.get().tracking());
    }

    private void get(CommandCall call) {
        CommandRequest request = call.request();
        SortedMap<String, Reply> found = new TreeMap<>();
        SortedMap<String, String> table = table(call.session().cache());
        for (int place = 2; place < request.size(); place++) {
            Glob pattern = new Glob(request.text(place).toLowerCase(Locale.ROOT).getBytes(StandardCharsets.UTF_8));
            table.forEach((name, value) -> {
                if (pattern.matches(name.getBytes(StandardCharsets.UTF_8))) {
                    found.put(name, ServerWords.bulk(value));
                }
            });
        }
        call.answer(new Reply.Pairs(found.entrySet().stream()
                .map(entry -> ServerWords.pair(entry.getKey(), entry.getValue()))
                .toList()));
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        Map<String, String> table = table(call.session().cache());
        if (request.size() % 2 != 0) {
            throw CommandRefusal.syntax();
        }
        Map<String, String> budget = new TreeMap<>();
        List<String> said = new ArrayList<>();
        List<Runnable> ofNode = new ArrayList<>();
        Set<String> named = new HashSet<>();
        for (int place = 2; place < request.size(); place += 2) {
            String name = request.text(place).toLowerCase(Locale.ROOT);
            String value = table.get(name);
            if (value == null) {
                throw new CommandRefusal(
                        "ERR Unknown option or number of arguments for CONFIG SET - '" + request.text(place) + "'");
            }
            if (!named.add(name)) {
                throw new CommandRefusal(ConfigTable.failure(name, "duplicate parameter"));
            }
            Runnable change = nodeSettings().change(name, request.word(place + 1));
            if (change != null) {
                ofNode.add(change);
            } else if (name.equals(MemoryWords.MAX_MEMORY) || name.equals(MemoryWords.POLICY)) {
                budget.put(name, request.text(place + 1));
            } else if (name.equals(ConfigTable.EVENTS)) {
                said.add("events=" + events(request.text(place + 1)));
            } else if (!ConfigTable.isWithoutEffect(name) && !value.equals(request.text(place + 1))) {
                throw new CommandRefusal(ConfigTable.failure(name, "can't set immutable config"));
            }
        }
        if (said.isEmpty() && budget.isEmpty()) {
            ofNode.forEach(Runnable::run);
            call.answer(Reply.OK);
            return;
        }
        alterDatabases(call.session().cache(), said, budget)
                .thenAcceptAsync(
                        failure -> call.goOn(() -> {
                            if (failure.isPresent()) {
                                throw new CommandRefusal("ERR CONFIG SET failed - " + failure.get());
                            }
                            ofNode.forEach(Runnable::run);
                            call.answer(Reply.OK);
                        }),
                        call.session().loop());
    }

    /** Changes all databases of a cache, because these settings apply to the whole server in Redis. */
    private CompletableFuture<Optional<String>> alterDatabases(
            CacheSettings selected, List<String> settings, Map<String, String> budget) {
        Map<String, List<String>> changes = new LinkedHashMap<>();
        for (CacheSettings cache : facts.caches().databases(selected.name())) {
            List<String> all = new ArrayList<>(settings);
            if (!budget.isEmpty()) {
                all.addAll(new MemoryWords(facts.caches(), cache).budget(budget));
            }
            changes.put(cache.name(), all);
        }
        CompletableFuture<Optional<String>> result = CompletableFuture.completedFuture(
                changes.isEmpty() ? Optional.of("cache '" + selected.name() + "' has been dropped") : Optional.empty());
        for (Map.Entry<String, List<String>> change : changes.entrySet()) {
            result = result.thenCompose(failure -> failure.isPresent()
                    ? CompletableFuture.completedFuture(failure)
                    : cluster.alterCache(change.getKey(), change.getValue()));
        }
        return result;
    }

    private static String events(String letters) {
        try {
            String known = KeyEvent.letters(KeyEvent.parse(letters));
            return known.isEmpty() ? "none" : known;
        } catch (IllegalArgumentException e) {
            throw new CommandRefusal(ConfigTable.failure(ConfigTable.EVENTS, String.valueOf(e.getMessage())));
        }
    }

    private void resetStatistics(CommandCall call) {
        statistics.get().reset();
        ServerWords.when(baseline.reset(), call, ignored -> call.answer(Reply.OK));
    }
}
