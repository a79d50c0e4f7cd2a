package io.murmur.redis.command.admin;

import static io.murmur.redis.resp.CommandException.checkSyntax;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.murmur.model.CacheSettings;
import io.murmur.model.Glob;
import io.murmur.model.KeyEvent;
import io.murmur.redis.backend.CacheCounts;
import io.murmur.redis.backend.ClusterBackend;
import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.backend.NodeInfo.StoredKeys;
import io.murmur.redis.backend.NodeInfo.Usage;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.ServerMode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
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
import java.util.function.Function;
import java.util.function.Supplier;

/** Implements INFO, CONFIG, TIME and other commands that report the node's state and configuration. */
public final class ServerCommands implements CommandGroup {

    /** Maximum number of slot sets with a cached estimate. Caches with different replica counts have different sets. */
    private static final int MAX_SLOT_SETS = 8;

    private final Keyspace keyspace;
    private final NodeInfo nodeInfo;
    private final Supplier<Clients> clients;
    private final Supplier<Statistics> statistics;
    private final ClusterBackend cluster;
    private final Function<ClientSession, CompletableFuture<Map<String, Object>>> sentinelInfo;
    private final CountsBaseline baseline;
    private final RecentEstimate<Map<String, StoredKeys>> allKeys = new RecentEstimate<>(System::nanoTime);
    private final LoadingCache<BitSet, RecentEstimate<Map<String, StoredKeys>>> keysBySlots = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(MAX_SLOT_SETS)
            .build(CacheLoader.from(() -> new RecentEstimate<>(System::nanoTime)));

    /**
     * Creates the commands. The suppliers are not called until a command runs.
     *
     * @param cluster applies CONFIG SET changes to the connection's cache
     * @param sentinelInfo returns the fields of {@code INFO sentinel}
     */
    public ServerCommands(
            Keyspace keyspace,
            NodeInfo nodeInfo,
            Supplier<Clients> clients,
            Supplier<Statistics> statistics,
            ClusterBackend cluster,
            Function<ClientSession, CompletableFuture<Map<String, Object>>> sentinelInfo) {
        this.keyspace = keyspace;
        this.nodeInfo = nodeInfo;
        this.clients = clients;
        this.statistics = statistics;
        this.cluster = cluster;
        this.sentinelInfo = sentinelInfo;
        this.baseline = new CountsBaseline(nodeInfo::cacheUsage);
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("info", this::info);
        handlers.add("time", this::time);
        handlers.add("role", ServerCommands::role);
        handlers.add("lolwut", call -> call.reply(new Reply.Verbatim(lolwut())));
        handlers.add("debug", call -> call.fail("ERR DEBUG is not supported"));
        handlers.add("config|get", this::get);
        handlers.add("config|set", this::set);
        handlers.add("config|resetstat", this::resetStatistics);
        handlers.add("config|rewrite", call -> call.fail("ERR The server is running without a config file"));
    }

    private String lolwut() {
        return "Murmur " + nodeInfo.profile().release() + ", a cache without a leader\n";
    }

    private void time(CommandCall call) {
        long micros = keyspace.wallMicros(call) - keyspace.leadMillis() * 1000;
        call.reply(Reply.array(
                Reply.bulk(Long.toString(micros / 1_000_000)), Reply.bulk(Long.toString(micros % 1_000_000))));
    }

    private void info(CommandCall call) {
        CommandRequest request = call.request();
        List<String> sections = new ArrayList<>();
        for (int index = 1; index < request.size(); index++) {
            sections.add(request.text(index).toLowerCase(Locale.ROOT));
        }
        ClientSession session = call.session();
        CompletableFuture<Map<String, Usage>> usageFuture = nodeInfo.cacheUsage();
        CompletableFuture<Map<String, CacheCounts>> sinceReset = baseline.sinceReset();
        ServerMode mode = session.connection().mode();
        CompletableFuture<Map<String, Object>> sentinel =
                mode == ServerMode.SENTINEL ? sentinelInfo.apply(session) : CompletableFuture.completedFuture(Map.of());
        boolean countsKeys = InfoReport.countsKeys(sections, mode);
        CompletableFuture<Map<String, StoredKeys>> keys =
                countsKeys ? allKeys.get(nodeInfo::keys) : CompletableFuture.completedFuture(Map.of());
        BitSet slots = session.connection().masterSlots();
        CompletableFuture<Map<String, StoredKeys>> visibleKeys = slots == null || !countsKeys
                ? keys
                : keysBySlots.getUnchecked(slots).get(() -> nodeInfo.keys(slots));
        CompletableFuture<Long> pending = nodeInfo.pendingRequests();
        int replicasOfCache = session.cache().replicas();
        CompletableFuture<Integer> replicas =
                InfoReport.sections(sections, mode).contains("replication")
                        ? cluster.topology().thenApply(topology -> topology.liveReplicas(replicasOfCache))
                        : CompletableFuture.completedFuture(0);
        CommandSupport.onResult(
                CompletableFuture.allOf(keys, visibleKeys, usageFuture, sinceReset, sentinel, pending, replicas),
                call,
                done -> {
                    CacheInfo caches = new CacheInfo(
                            nodeInfo.caches(),
                            session.cache(),
                            session.user(),
                            keys.join(),
                            visibleKeys.join(),
                            usageFuture.join(),
                            sinceReset.join());
                    InfoReport report = new InfoReport(
                            session.connection(),
                            nodeInfo,
                            clients.get(),
                            statistics.get(),
                            pending.join(),
                            caches,
                            replicas.join());
                    call.reply(new Reply.Verbatim(report.text(sections, sentinel.join())));
                });
    }

    private static void role(CommandCall call) {
        ClientSession session = call.session();
        call.reply(
                session.connection().mode() == ServerMode.SENTINEL
                        ? Reply.array(Reply.bulk("sentinel"), Reply.array(Reply.bulk(session.masterName())))
                        : Reply.array(Reply.bulk("master"), Reply.ZERO, Reply.EMPTY_ARRAY));
    }

    // ---- CONFIG

    private SortedMap<String, String> table(ClientSession session) {
        SortedMap<String, String> table = ConfigTable.of(nodeInfo, clients.get(), session);
        nodeSettings().addTo(table);
        return table;
    }

    private NodeLocalConfig nodeSettings() {
        return new NodeLocalConfig(
                statistics.get().observer(),
                clients.get().tracking(),
                clients.get().aclLog());
    }

    private void get(CommandCall call) {
        CommandRequest request = call.request();
        SortedMap<String, Reply> found = new TreeMap<>();
        SortedMap<String, String> table = table(call.session());
        for (int index = 2; index < request.size(); index++) {
            Glob pattern = CommandRequest.glob(
                    request.text(index).toLowerCase(Locale.ROOT).getBytes(StandardCharsets.UTF_8));
            table.forEach((name, value) -> {
                if (pattern.matches(name.getBytes(StandardCharsets.UTF_8))) {
                    found.put(name, Reply.bulk(value));
                }
            });
        }
        call.reply(new Reply.Pairs(found.entrySet().stream()
                .map(entry -> CommandSupport.pair(entry.getKey(), entry.getValue()))
                .toList()));
    }

    private void set(CommandCall call) {
        CommandRequest request = call.request();
        Map<String, String> table = table(call.session());
        checkSyntax(request.size() % 2 == 0);
        Map<String, String> memoryParameters = new TreeMap<>();
        List<String> cacheSettings = new ArrayList<>();
        List<Runnable> localChanges = new ArrayList<>();
        Set<String> seenNames = new HashSet<>();
        for (int index = 2; index < request.size(); index += 2) {
            String name = request.text(index).toLowerCase(Locale.ROOT);
            String value = table.get(name);
            if (value == null) {
                throw new CommandException(
                        "ERR Unknown option or number of arguments for CONFIG SET - '" + request.text(index) + "'");
            }
            if (!seenNames.add(name)) {
                throw new CommandException(ConfigTable.failure(name, "duplicate parameter"));
            }
            Runnable change = nodeSettings().change(name, request.argument(index + 1));
            if (change != null) {
                localChanges.add(change);
            } else if (name.equals(MaxMemoryConfig.MAX_MEMORY) || name.equals(MaxMemoryConfig.POLICY)) {
                memoryParameters.put(name, request.text(index + 1));
            } else if (name.equals("timeout")) {
                cacheSettings.add(
                        "idle-seconds=" + ConfigTable.integer(name, request.argument(index + 1), 0, Integer.MAX_VALUE));
            } else if (name.equals(ConfigTable.EVENTS)) {
                cacheSettings.add("events=" + events(request.text(index + 1)));
            } else if (!ConfigTable.isIgnored(name) && !value.equals(request.text(index + 1))) {
                throw new CommandException(ConfigTable.failure(name, "can't set immutable config"));
            }
        }
        if (cacheSettings.isEmpty() && memoryParameters.isEmpty()) {
            localChanges.forEach(Runnable::run);
            call.reply(Reply.OK);
            return;
        }
        alterDatabases(call.session().cache(), cacheSettings, memoryParameters)
                .thenAcceptAsync(
                        failure -> call.runStep(() -> {
                            if (failure.isPresent()) {
                                throw new CommandException("ERR CONFIG SET failed - " + failure.get());
                            }
                            localChanges.forEach(Runnable::run);
                            call.reply(Reply.OK);
                        }),
                        call.session().loop());
    }

    /** Changes all databases of a cache, because these settings apply to the whole server in Redis. */
    private CompletableFuture<Optional<String>> alterDatabases(
            CacheSettings selected, List<String> settings, Map<String, String> memoryParameters) {
        Map<String, List<String>> changes = new LinkedHashMap<>();
        for (CacheSettings cache : nodeInfo.caches().databases(selected.name())) {
            List<String> all = new ArrayList<>(settings);
            if (!memoryParameters.isEmpty()) {
                all.addAll(new MaxMemoryConfig(nodeInfo.caches(), cache).toCacheSettings(memoryParameters));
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
            throw new CommandException(ConfigTable.failure(ConfigTable.EVENTS, String.valueOf(e.getMessage())));
        }
    }

    private void resetStatistics(CommandCall call) {
        statistics.get().reset();
        CommandSupport.onResult(baseline.reset(), call, ignored -> call.reply(Reply.OK));
    }
}
