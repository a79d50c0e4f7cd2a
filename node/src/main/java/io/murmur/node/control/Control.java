package io.murmur.node.control;

import io.murmur.cluster.Fatal;
import io.murmur.cluster.Loop;
import io.murmur.cluster.message.EndpointAttributes;
import io.murmur.cluster.message.EndpointLoad;
import io.murmur.cluster.message.EndpointStatus;
import io.murmur.engine.EndedChange;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineEnvironment;
import io.murmur.engine.Membership;
import io.murmur.engine.MembershipListener;
import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.config.Setting;
import io.murmur.node.net.OpenConnection;
import io.murmur.node.net.PeerLinks;
import io.murmur.node.net.Server;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.storage.identity.Lives;
import io.murmur.transport.Connection;
import io.murmur.transport.Opening;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Control loop: gossip and the ring have it to themselves, with its own links to the others. Here is who has been met, who doubts this node, and what clients
 * wait for. What is not private may be called from any thread.
 */
public final class Control implements MembershipListener {

    private static final Logger LOG = LoggerFactory.getLogger(Control.class);
    private static final int LOAD_SECONDS = 5;
    public static final String RELEASE = "0.1.0";

    private final NodeConfiguration configuration;
    private final NodeId self;
    private final Lives lives;
    private final EventLoop loop;
    private final Fatal fatal;
    private final Executor background;
    private final Supplier<Engine> engine;
    private final Consumer<Set<String>> ringAddresses;
    private final CountDownLatch member = new CountDownLatch(1);
    /** By id, as met at a seed's address: whom rumour has not told of yet. */
    private final Map<String, NodeId> met = new LinkedHashMap<>();

    /** By address, why whoever is there doubts that this node is who it says it is. */
    private final Map<String, String> doubts = new LinkedHashMap<>();

    private @Nullable PeerLinks links;
    private @Nullable Server server;
    private @Nullable Ring former;
    private volatile @Nullable String doubt;
    private boolean isCopy;
    private boolean isWelcome;
    private volatile String awaited = "no ring yet";

    /**
     * @param engine there by the time of {@link #start}
     * @param ringAddresses told where the others of each new ring are
     */
    public Control(
            NodeConfiguration configuration,
            NodeId self,
            Lives lives,
            EventLoop loop,
            Executor background,
            Fatal fatal,
            Supplier<Engine> engine,
            Consumer<Set<String>> ringAddresses) {
        this.configuration = configuration;
        this.self = self;
        this.lives = lives;
        this.loop = loop;
        this.fatal = fatal;
        this.background = background;
        this.engine = engine;
        this.ringAddresses = ringAddresses;
    }

    /** What the engine needs of this loop. */
    public EngineEnvironment.OfControl environment(Loop controlLoop, RandomGenerator random) {
        return new EngineEnvironment.OfControl(controlLoop, this::send, random, this::seeds, this::isConnected, null);
    }

    private Membership membership() {
        return engine.get().membership();
    }

    private boolean isMember(Ring of) {
        return of.members().stream().anyMatch(one -> one.id().equals(self));
    }

    /** Opens the links and begins to gossip. */
    public void start(Opening opening, LongAdder dropped, Server wayBack, int httpPort, int respPort, LoadMeter meter) {
        Ring kept = engine.get().ring();
        if (kept != null && isMember(kept)) {
            member.countDown();
        }
        run(() -> {
            former = kept;
            server = wayBack;
            links = new PeerLinks(
                    self,
                    loop,
                    opening,
                    dropped,
                    node -> false,
                    new PeerLinks.Listener() {
                        @Override
                        public void received(NodeId from, Message message) {
                            engine.get().receive(from, message);
                        }

                        @Override
                        public void met(NodeId node, String address) {
                            Control.this.met(node, address);
                        }

                        @Override
                        public void missed(String address, Connection.Obstacle why, String reason) {
                            Control.this.missed(address, why, reason);
                        }
                    },
                    wayBack);
            try {
                engine.get()
                        .start(member -> new EndpointAttributes(
                                member,
                                httpPort,
                                respPort,
                                EndpointStatus.JOINING,
                                EndpointLoad.NONE,
                                RELEASE,
                                MessageCodec.PROTOCOL));
            } catch (IOException e) {
                refused(String.valueOf(e.getMessage()));
            }
            connect();
            tellLoad(meter);
        });
    }

    private void run(Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
        } else {
            loop.execute(task);
        }
    }

    private void tellLoad(LoadMeter meter) {
        meter.measure().thenAcceptAsync(load -> membership().load(load), loop);
        loop.schedule(() -> tellLoad(meter), LOAD_SECONDS, TimeUnit.SECONDS);
    }

    private void met(NodeId node, String address) {
        if (configuration.otherSeeds().contains(address)) {
            met.put(address, node);
        }
        membership().met();
        engine.get().connected(node);
        if (!node.equals(self)) {
            isWelcome = true;
            doubts.clear();
            membership().welcomed();
        }
        doubt(address, null);
    }

    private void missed(String address, Connection.Obstacle why, String reason) {
        switch (why) {
            case COPIED_IDENTITY -> copied(reason);
            case DOUBTED_IDENTITY -> doubt(address, reason);
            case OTHER_CLUSTER -> {
                if (server != null) {
                    server.countStranger();
                }
                doubt(address, null);
            }
            case PASSING, TLS, CREDENTIALS -> doubt(address, null);
        }
    }

    /** Once somebody has let this node in, another who has yet to find out does not keep clients from it. */
    private void doubt(String address, @Nullable String reason) {
        if (reason == null || isWelcome) {
            doubts.remove(address);
        } else {
            doubts.put(address, reason);
        }
        if (!isCopy) {
            doubt = doubts.isEmpty() ? null : doubts.values().iterator().next();
        }
    }

    private boolean isConnected(NodeId node) {
        return links != null && links.isAlive(node);
    }

    private List<NodeId> seeds() {
        return List.copyOf(new LinkedHashSet<>(met.values()));
    }

    private void send(NodeId to, Message message) {
        if (links != null) {
            links.send(to, message);
        }
    }

    // ---- from the others, and from operators

    /** How this loop's links stand. */
    public CompletableFuture<List<OpenConnection>> links() {
        return CompletableFuture.supplyAsync(() -> links == null ? List.of() : links.seen(), loop);
    }

    /** What a ring is waited for, for people. */
    String awaited() {
        return awaited;
    }

    /** What clients wait for, for people; null when they may come. */
    @Nullable
    public String awaitedByClients() {
        return engine.get().ring() == null ? awaited : doubt;
    }

    /** Finds out whether a node that greets is the one that it says it is; see {@link Server.Judge}. */
    public void judge(NodeId node, IdentityClaim claim, Consumer<Handshake.@Nullable Rejected> then) {
        run(() -> then.accept(
                switch (membership().identities().judge(node, claim)) {
                    case HOLDER ->
                        node.equals(self) ? new Handshake.Rejected("this is node " + self + " itself") : null;
                    case DOUBTED ->
                        new Handshake.Rejected(
                                "node " + membership().identities().whereabouts(node)
                                        + " is asked whether it still lives; if so, this data folder is a copy of its",
                                Handshake.Cause.DOUBTED_IDENTITY);
                    case COPY ->
                        new Handshake.Rejected(
                                "this data folder is a copy of that of node "
                                        + membership().identities().whereabouts(node),
                                Handshake.Cause.COPIED_IDENTITY);
                }));
    }

    public boolean awaitMembership(long timeout, TimeUnit unit) throws InterruptedException {
        return member.await(timeout, unit);
    }

    // ---- what membership tells

    @Override
    public void adopted(Ring next) {
        Ring before = former;
        former = next;
        LOG.info("ring of epoch {}: {}", next.epoch(), EndedChange.describe(before, next));
        if (before == null || before.equals(next)) {
            logOverriddenSettings(next);
        }
        if (isMember(next) && (before == null || before.equals(next) || !isMember(before))) {
            LOG.info(
                    "ready: {} members, epoch {}, on {}, HTTP on {}:{}",
                    next.members().size(),
                    next.epoch(),
                    configuration.address(),
                    configuration.httpHost(),
                    configuration.httpPort());
            member.countDown();
        }
        connect();
        if (links != null
                && server != null
                && (before == null || !before.cluster().equals(next.cluster()))) {
            // Whoever was let in, or has let this node in, before it knew its cluster may be of another.
            links.greetAgain();
            server.reviewPeers();
        }
        ringAddresses.accept(ringAddresses(next));
    }

    /** Logs each part of the configuration that the ring overrides. */
    private void logOverriddenSettings(Ring ring) {
        configuration.caches().forEach((name, configured) -> {
            CacheSettings agreed = ring.caches().get(name);
            if (agreed == null) {
                LOG.warn(
                        "ignoring the configured cache '{}', which the cluster does not have; create it with './murmur cache create'",
                        name);
            } else if (!agreed.equals(configured)) {
                LOG.warn(
                        "using the cluster's settings for cache '{}', which differ from this node's configuration;"
                                + " see './murmur cache show' and './murmur cache set'",
                        name);
            }
        });
        Member own = ring.member(self);
        if (own != null) {
            logIfOverridden(Setting.NAME, configuration.name(), own.name());
            logIfOverridden(Setting.REGION, configuration.region(), own.region());
            logIfOverridden(Setting.ZONE, configuration.zone(), own.zone());
            logIfOverridden(Setting.WEIGHT, configuration.weight(), own.weight());
        }
    }

    private static <T> void logIfOverridden(Setting setting, T configured, T agreed) {
        if (!configured.equals(agreed)) {
            LOG.warn("using {} {} from the ring instead of the configured {}", setting.key(), agreed, configured);
        }
    }

    /** But for the own one, where a dead node may have stood before this one. */
    private Set<String> ringAddresses(@Nullable Ring of) {
        Set<String> addresses = new LinkedHashSet<>();
        if (of != null) {
            for (Member other : of.participants()) {
                addresses.add(other.address());
            }
        }
        addresses.remove(configuration.address());
        return addresses;
    }

    @Override
    public void addressesChanged() {
        connect();
    }

    /** The control loop talks to the seeds, to whom the ring names, and to whom rumour has told of. */
    private void connect() {
        if (links != null) {
            Set<String> addresses = new LinkedHashSet<>(configuration.otherSeeds());
            addresses.addAll(ringAddresses(former));
            Collection<String> rumoured = membership().addresses();
            addresses.addAll(rumoured);
            addresses.remove(configuration.address());
            doubts.keySet().retainAll(addresses);
            links.connectTo(addresses);
        }
    }

    @Override
    public void awaits(String what) {
        if (!what.equals(awaited)) {
            LOG.info("{}", what);
        }
        awaited = what;
    }

    @Override
    public void refused(String why) {
        LOG.warn("this node is no member: {}", why);
        awaited = why;
    }

    @Override
    public void generationRaised(long generation) {
        background.execute(() -> {
            try {
                lives.raise(generation);
            } catch (IOException e) {
                LOG.warn("generation {} could not be kept; the next start may be taken for this one", generation, e);
            }
        });
    }

    @Override
    public void copied(String why) {
        String what =
                why + "; to have another node, start on an empty data folder; to take the place of that one once it is"
                        + " dead, do so with --replace; to run a copied cluster beside the original, give all its nodes"
                        + " another 'cluster'";
        isCopy = true;
        doubt = what;
        fatal.stop(what, new CopiedFolderException());
    }

    /** The cause of an end that is no failure: it says nothing that the reason does not. */
    private static final class CopiedFolderException extends Exception {
        private static final long serialVersionUID = 1L;

        CopiedFolderException() {
            super("one node has one data folder", null, false, false);
        }
    }

    /** Tells the others that this node stops, so that none waits for it. */
    public void farewell() {
        loop.submit(() -> membership().farewell()).awaitUninterruptibly();
    }

    /** Whether others know this node, in this life. From a thread that is no loop's. */
    public boolean isKnown() {
        return loop.submit(() -> membership().identities().isKnown())
                .awaitUninterruptibly()
                .getNow();
    }

    public void close() {
        loop.submit(() -> {
                    membership().stop();
                    if (links != null) {
                        links.close();
                    }
                })
                .awaitUninterruptibly();
    }
}
