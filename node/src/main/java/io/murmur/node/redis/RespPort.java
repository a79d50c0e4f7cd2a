package io.murmur.node.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.cache.eviction.CacheUse;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.cluster.message.Publication;
import io.murmur.engine.ClusterView;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineShard;
import io.murmur.engine.KeyCount;
import io.murmur.engine.KeyReplicas;
import io.murmur.gossip.EndpointView;
import io.murmur.gossip.LivenessState;
import io.murmur.model.CacheSettings;
import io.murmur.model.Key;
import io.murmur.model.KeyEvent;
import io.murmur.model.NodeId;
import io.murmur.model.ReservedKey;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.Node;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.config.RespSettings;
import io.murmur.node.control.Control;
import io.murmur.node.net.Server;
import io.murmur.node.redis.command.DataCommands;
import io.murmur.node.redis.script.ScriptCommands;
import io.murmur.node.redis.server.AclCommands;
import io.murmur.node.redis.server.ClientCommands;
import io.murmur.node.redis.server.ClusterCommands;
import io.murmur.node.redis.server.CommandPages;
import io.murmur.node.redis.server.ConnectionCommands;
import io.murmur.node.redis.server.HotKeysCommands;
import io.murmur.node.redis.server.LatencyCommands;
import io.murmur.node.redis.server.MasterNotices;
import io.murmur.node.redis.server.MemoryCommands;
import io.murmur.node.redis.server.MonitorCommand;
import io.murmur.node.redis.server.MurmurCommands;
import io.murmur.node.redis.server.NodeFacts;
import io.murmur.node.redis.server.RedisTopology;
import io.murmur.node.redis.server.SentinelCommands;
import io.murmur.node.redis.server.ServerCommands;
import io.murmur.node.redis.server.SlotMap;
import io.murmur.node.redis.server.SlowLogCommands;
import io.murmur.node.redis.server.SubscribeCommands;
import io.murmur.node.redis.server.WaitCommand;
import io.murmur.node.redis.transaction.TransactionCommands;
import io.murmur.node.redis.watch.CommandWatch;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.storage.StoreCounters;
import io.murmur.transport.ByteBudget;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The port for Redis clients, put together: its commands, and what they ask of this node. */
public final class RespPort implements RespServer.Host, NodeFacts {

    /** So often is looked whether a node that clients are at is gone. */
    private static final long LOOK_MILLIS = CommandWatch.TURN_MILLIS;

    private final Node node;
    private final RespSettings settings;
    private final Engine engine;
    private final ScriptCommands scripts;
    private final Commands commands;
    private final Statistics statistics;
    private final RespServer server;
    private final ClusterKeyspace keyspace;
    private final Channels channels;
    private final KeyNotices notices;
    private final MasterNotices masterNotices;
    private final @Nullable SocketKeeper keeper;

    /** What was known of the cluster when it was looked last and nearly all nodes served. */
    private volatile @Nullable RedisTopology seen;

    /** @param requestBytes room for long requests, which the node's other port has a part in */
    public RespPort(Node node, RespSettings settings, Engine engine, ByteBudget requestBytes) {
        this.node = node;
        this.settings = settings;
        this.engine = engine;
        NodeConfiguration configuration = node.configuration();
        this.channels = new Channels(this::tellOthers);
        this.notices = new KeyNotices(channels::publish);
        this.keyspace = new ClusterKeyspace(
                engine,
                node.clock(),
                configuration.readTimeout(),
                configuration.writeTimeout(),
                configuration.limits().maxKeyBytes(),
                () -> Objects.requireNonNull(node.ringIfFormed()),
                notices);
        node.shards()
                .forEach(shard ->
                        shard.loop().execute(() -> shard.cache().expiries().tell(this::expired)));
        Keyspace keys = new CallKeyspace(keyspace);
        this.scripts = new ScriptCommands(keys);
        this.commands = new Commands(groups(keys));
        this.statistics = new Statistics(commands);
        statistics.watch().slowMicros(configuration.slowRequestThreshold().toMillis() * 1000);
        this.server = new RespServer(
                this, commands, statistics, node.security(), settings.maxConnections(), requestBytes, new Pauses());
        engine.withChangeTracker(tracker -> tracker.listen(server.tracking()));
        this.masterNotices = new MasterNotices(this::topology, server, this::wallMillis);
        this.keeper = settings.holdsSockets() && SocketKeeper.isOfUse()
                ? new SocketKeeper(server::listening, () -> node.server().channels())
                : null;
        node.caches().onChanged(this::cachesChanged);
    }

    private List<CommandGroup> groups(Keyspace keys) {
        Supplier<RespServer> port = () -> Objects.requireNonNull(server());
        List<CommandGroup> groups = List.of(
                new ConnectionCommands(node.caches(), node.security(), this::channels),
                new ClientCommands(port::get),
                new ServerCommands(this, port::get, this::statistics, node.cacheAdmin()),
                new MemoryCommands(keys, this, port::get),
                new SlowLogCommands(this::statistics),
                new LatencyCommands(this::statistics),
                new MonitorCommand(this::statistics),
                new HotKeysCommands(this::statistics),
                new CommandPages(this::commands),
                new AclCommands(this::commands, this::statistics, this, node.security()),
                new ClusterCommands(
                        this::topology,
                        (cache, slot, each) -> HeldKeys.ofSlot(node, cache, slot, each),
                        node.security() != null),
                new SentinelCommands(this::toldTopology, this::wallMillis),
                new SubscribeCommands(this::channels),
                new MurmurCommands(node.caches()),
                new WaitCommand(this::holders),
                new TransactionCommands(keys),
                scripts);
        List<CommandGroup> all = new ArrayList<>(groups);
        all.addAll(DataCommands.of(keys, maxValueBytes(), keyspace.waiters(), new Random()));
        return all;
    }

    /** A node without a ring knows no others. */
    private void tellOthers(Publication said) {
        Ring ring = node.ringIfFormed();
        if (ring != null) {
            node.shardLinks()
                    .send(
                            ring.participants().stream()
                                    .map(Member::id)
                                    .filter(member -> !member.equals(node.self()))
                                    .toList(),
                            said);
        }
    }

    private void expired(Key key) {
        notices.expired(listeners(key), key.bytes(), events(key));
    }

    /** Returns the cache of those who hear of a key: who chooses by prefix is in the port's own. */
    private String listeners(Key key) {
        return settings.choosesByPrefix() ? settings.cache().name() : key.cache();
    }

    /** What is kept for a cache beside its entries is nobody's. */
    private Set<KeyEvent> events(Key key) {
        CacheSettings cache = node.caches().get(key.cache());
        return cache == null || ReservedKey.is(key) ? Set.of() : cache.events();
    }

    /** Tells Redis clients what a client of another protocol has written. From any thread. */
    public void answered(ClientRequest request, ClientReply reply) {
        ClientWrites.each(request, reply, (key, command, change) -> {
            Set<KeyEvent> events = events(key);
            if (!events.isEmpty()) {
                notices.changed(listeners(key), key.bytes(), events, command, change);
            }
        });
    }

    public RespServer server() {
        return server;
    }

    /** Listens, and tells clients from now on which nodes are gone. */
    public void listen(EventLoopGroup acceptor, EventLoopGroup loops) throws IOException {
        server.listen(
                acceptor,
                loops,
                keeper == null ? ignored -> {} : keeper::add,
                bootstrap -> Server.bind(bootstrap, node.configuration().host(), settings.port(), "resp.port"));
        node.httpLoop().scheduleWithFixedDelay(this::look, LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
        Thread.ofPlatform().daemon().name("warm-up").start(() -> {
            MemoryCommands.warmUp();
            scripts.warmUp();
        });
    }

    /** Who has gone, and for which slots clients are led here. */
    private void look() {
        statistics.look();
        server.tracking().look(wallMillis());
        // Not on the shard that was asked last, whose calls would wait for the maps.
        masterNotices.look().thenAcceptAsync(this::lead, node.pageThread());
    }

    private void lead(RedisTopology now) {
        if (!now.equals(seen) && now.isNearlyWhole()) {
            seen = now;
            int replicas = cache().replicas();
            server.redirects().lead(SlotMap.ledHere(now, replicas), SlotMap.elsewhere(now, replicas));
        }
    }

    /** Has clients go to other nodes, takes no new ones, and ends their connections once they have their answers. Blocks. */
    public void drain() {
        if (keeper != null) {
            keeper.nodeStops();
        }
        // Whoever is not told finds its connection closed.
        RedisTopology last = masterNotices
                .look()
                .completeOnTimeout(null, 1, TimeUnit.SECONDS)
                .exceptionally(failure -> null)
                .join();
        server.drain(last == null ? Collections.nCopies(Slots.COUNT, "") : SlotMap.elsewhere(last, cache().replicas()));
    }

    /** Ends whoever is left. */
    public void closeConnections() {
        server.closeConnections();
        if (keeper != null) {
            keeper.stop();
        }
    }

    /** Has each connection go by what its cache is like now. */
    private void cachesChanged() {
        server.each(session -> session.renewCaches(this::newest));
    }

    public Statistics statistics() {
        return statistics;
    }

    @Override
    public Channels channels() {
        return channels;
    }

    @Override
    public KeyTracking.Tracker tracker() {
        return new EngineTracker(engine, () -> server.tracking().endIfIdle());
    }

    public Commands commands() {
        return commands;
    }

    // ---- what the port asks

    @Override
    public CacheSettings cache() {
        return newest(settings.cache());
    }

    @Override
    public CacheSettings cacheOf(ClientSession session, byte[] key) {
        CacheSettings named = settings.choosesByPrefix() && session.isInOwnCache() ? byPrefix(key) : null;
        return named == null ? session.cache() : named;
    }

    private @Nullable CacheSettings byPrefix(byte[] key) {
        for (int end = 0; end < key.length && end <= CacheSettings.MAX_NAME_LENGTH; end++) {
            if (key[end] == ':') {
                return node.caches().get(new String(key, 0, end, US_ASCII));
            }
        }
        return null;
    }

    private CacheSettings newest(CacheSettings cache) {
        CacheSettings now = node.caches().get(cache.name());
        return now == null ? cache : now;
    }

    @Override
    public int maxValueBytes() {
        return node.configuration().limits().maxValueBytes();
    }

    @Override
    public @Nullable String notReadyBecause() {
        return node.control().awaitedByClients();
    }

    @Override
    public void expect(ClientSession session, List<byte[]> keys) {
        keyspace.expect(session, keys, key -> cacheOf(session, key).name());
    }

    // ---- the cluster

    private CompletableFuture<RedisTopology> topology() {
        return node.engine()
                .look(view -> topology(view, node.self()))
                .thenCompose(known -> node.shards()
                        .get(0)
                        .ask(shard -> known.reaching(
                                place -> place.equals(node.self()) ? !node.isStopping() : shard.isAlive(place),
                                place -> place.equals(node.self())
                                        ? node.isStopping()
                                        : node.shardLinks().isConnected(place))));
    }

    /** For answers that name a node: of its end, whoever listens is told. */
    private CompletableFuture<RedisTopology> toldTopology() {
        return masterNotices.look();
    }

    /** Of a node that was not heard of, the port is not known. */
    public static RedisTopology topology(ClusterView view, NodeId self) {
        Map<NodeId, RedisTopology.Place> places = new LinkedHashMap<>();
        Ring ring = view.ring();
        if (ring != null) {
            for (Member member : ring.participants()) {
                boolean isAlive = member.id().equals(self) || !view.isDead(member.id());
                places.put(member.id(), new RedisTopology.Place(member, 0, isAlive, 0));
            }
        }
        for (EndpointView heard : view.endpoints()) {
            NodeId id = heard.state().digest().node();
            RedisTopology.Place place = places.get(id);
            if (place != null) {
                // Of a node that has moved the ring and rumour tell one after the other; until they agree clients would
                // miss it.
                boolean isAtHome = heard.state()
                        .attributes()
                        .member()
                        .address()
                        .equals(place.member().address());
                // Nor is a client sent to a suspect: Jedis has waited 4 s for it when it asks for the map, and gives up
                // after 10 s.
                // Should the suspect live after all, the other owners serve its keys as well.
                boolean serves = isAtHome && (id.equals(self) || heard.standing() == LivenessState.ALIVE);
                places.put(
                        id,
                        new RedisTopology.Place(
                                place.member(),
                                heard.state().attributes().respPort(),
                                serves,
                                heard.state().attributes().status() == EndpointStatus.STOPPING,
                                heard.state().digest().generation()));
            }
        }
        return new RedisTopology(self, ring, places);
    }

    private CompletableFuture<Integer> holders(Key key, Version version) {
        CompletableFuture<Integer> counted = new CompletableFuture<>();
        CacheSettings cache = node.caches().get(key.cache());
        int replicas = cache == null ? settings.cache().replicas() : cache.replicas();
        engine.copies(
                key,
                replicas,
                seen -> counted.complete((int) seen.copies().stream()
                        .filter(copy -> !copy.isNext() && holds(copy.answer(), version))
                        .count()));
        return counted;
    }

    private static boolean holds(KeyReplicas.Answer answer, Version version) {
        return answer instanceof KeyReplicas.Answer.Holds holds
                && holds.cell() != null
                && holds.cell().version().compareTo(version) >= 0;
    }

    // ---- what INFO and CONFIG tell

    @Override
    public NodeId id() {
        return node.self();
    }

    @Override
    public String name() {
        return node.configuration().name();
    }

    @Override
    public String cluster() {
        return node.configuration().cluster();
    }

    @Override
    public String release() {
        return Control.RELEASE;
    }

    @Override
    public int respPort() {
        return server.port();
    }

    @Override
    public String host() {
        return node.configuration().host();
    }

    @Override
    public Path data() {
        return node.configuration().data();
    }

    @Override
    public int shards() {
        return node.shards().size();
    }

    @Override
    public boolean isReady() {
        return node.readiness().isThere();
    }

    @Override
    public long wallMillis() {
        return node.clock().wallMillis();
    }

    @Override
    public long storedBytes() {
        StoreCounters stored = node.store().counters();
        return stored.tableBytes.get() + stored.memtableBytes.get();
    }

    @Override
    public Caches caches() {
        return node.caches();
    }

    @Override
    public CompletableFuture<Map<String, KeyCount>> keys() {
        return engine.keyCounts();
    }

    @Override
    public CompletableFuture<Map<String, CacheUse>> uses() {
        return EngineShard.cacheUses(node.shards());
    }

    @Override
    public CompletableFuture<Long> pendingCalls() {
        return EngineShard.askEach(node.shards(), shard -> (long) shard.quorum().pendingCalls())
                .thenApply(counts -> counts.stream().mapToLong(Long::longValue).sum());
    }

    @Override
    public long memoryHits() {
        StoreCounters stored = node.store().counters();
        return stored.rowCacheHits.sum() + stored.memtableHits.sum();
    }

    @Override
    public long memoryMisses() {
        return node.store().counters().sstableReads.sum();
    }
}
