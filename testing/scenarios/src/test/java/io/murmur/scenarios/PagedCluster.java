package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.PageKeys;
import io.murmur.datatypes.page.RootSteps;
import io.murmur.datatypes.page.TransactionRun;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.engine.EngineShard;
import io.murmur.model.CacheSettings;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingPlanner;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.scenarios.CheckedLists.Editor;
import io.murmur.simulation.ChangeScenario;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.Transcript;
import io.murmur.simulation.Violation;
import io.murmur.simulation.World;
import io.murmur.simulation.WorldSettings;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated cluster with three nodes per region, and blocking operations on paged lists. */
final class PagedCluster {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final World world;
    private final Ring ring;
    private final List<NodeId> nodes;
    private final CheckedLists lists;
    private final Consistency level;
    private final List<Runnable> held = new ArrayList<>();
    private Predicate<Object> isHeld = request -> false;
    private BiPredicate<NodeId, Message> isDropped = (to, message) -> false;
    private Predicate<Message> isDroppedBetweenRegions = message -> false;

    PagedCluster(Mutant mutant, int regions, CacheSettings cache) {
        this(1, mutant, regions, cache, false);
    }

    /** Starts a cluster whose nodes decide their own rings if {@code isRecoverable}, so that it can lose a region. */
    PagedCluster(long seed, Mutant mutant, int regions, CacheSettings cache, boolean isRecoverable) {
        this(seed, mutant, regions, cache, isRecoverable, SimulationProfile.PAGED_WITHOUT_REPAIR);
    }

    PagedCluster(
            long seed,
            Mutant mutant,
            int regions,
            CacheSettings cache,
            boolean isRecoverable,
            SimulationProfile profile) {
        List<Member> members = IntStream.range(0, 3 * regions)
                .mapToObj(n ->
                        new Member(new NodeId(1, n + 1), "node" + n, "host" + n, 7000, "region" + n / 3, "zone", 1))
                .toList();
        nodes = members.stream().map(Member::id).toList();
        level = regions == 1 ? Consistency.SERIAL : Consistency.LOCAL_SERIAL;
        world = new World(
                seed,
                WorldSettings.DEFAULT,
                environment -> {
                    NodeEnvironment lossy = environment.withNetwork((to, message) -> {
                        boolean isRemote = regionOf(to) != regionOf(environment.id());
                        Envelopes.filter(
                                        message,
                                        part -> !isDropped.test(to, part)
                                                && !(isRemote && isDroppedBetweenRegions.test(part)))
                                .forEach(it -> environment.network().send(to, it));
                    });
                    Member self = members.get(nodes.indexOf(environment.id()));
                    ChangeScenario.Plan plan = isRecoverable
                            ? new ChangeScenario.Plan(self, nodes.subList(0, 1), nodes.size(), 4, 3, null)
                            : null;
                    MurmurProcess process =
                            new MurmurProcess(lossy, mutant, profile, plan, Map.of(cache.name(), cache));
                    process.setPageGate((request, send) -> {
                        if (isHeld.test(request)) {
                            held.add(() -> environment.shard().execute(send));
                        } else {
                            send.run();
                        }
                    });
                    return process;
                },
                Transcript.NONE);
        lists = new CheckedLists(world);
        members.forEach(member -> world.addNode(member.id(), member.name()));
        if (!isRecoverable) {
            world.publish(RingPlanner.first(4, 3, members));
        }
        world.startAll();
        if (isRecoverable) {
            awaitMembers(nodes);
        }
        ring = Objects.requireNonNull(world.newestRing());
        run(3);
    }

    private static long regionOf(NodeId node) {
        return (node.low() - 1) / 3;
    }

    private void awaitMembers(List<NodeId> members) {
        BooleanSupplier isAdopted = () -> members.stream()
                .map(world::ringOf)
                .allMatch(it ->
                        it != null && it.transition() == null && it.members().size() == members.size());
        assertThat(world.runUntil(isAdopted, Duration.ofMinutes(2))).isTrue();
    }

    /** Cuts two regions apart, and returns the action that ends the cut. */
    Runnable cutRegions() {
        Set<NodeId> first = new LinkedHashSet<>(nodes.subList(0, 3));
        Set<NodeId> second = new LinkedHashSet<>(nodes.subList(3, 6));
        List<Runnable> undoActions = List.of(world.cut(first, second), world.cut(second, first));
        return () -> undoActions.forEach(Runnable::run);
    }

    void dropBetweenRegions(Predicate<Message> filter) {
        isDroppedBetweenRegions = filter;
    }

    /** Destroys some nodes, and recovers the others as {@code murmur ring recover} does. */
    void recoverWithout(List<NodeId> lost) {
        lost.forEach(world::lose);
        List<NodeId> survivors =
                nodes.stream().filter(node -> !lost.contains(node)).toList();
        run(30);
        String error = this.<@Nullable String>inProcess(
                survivors.getFirst(),
                (process, callback) -> process.engine()
                        .recover(new TreeSet<>(lost), true, (next, failure) -> callback.accept(failure)));
        assertThat(error).isNull();
        awaitMembers(survivors);
    }

    World world() {
        return world;
    }

    /** Returns the replicas of a key by region. The first one sweeps the collections that were created at that key. */
    List<NodeId> replicasOf(Key key) {
        List<NodeId> owners = ring.owners(ring.partitionOf(key.slot()));
        String first = ring.regionOf(owners.getFirst());
        return owners.stream()
                .sorted(Comparator.comparing(node -> !Objects.equals(first, ring.regionOf(node))))
                .toList();
    }

    void run(int seconds) {
        world.run(Duration.ofSeconds(seconds));
    }

    void drop(BiPredicate<NodeId, Message> filter) {
        isDropped = filter;
    }

    /** Delays the matching requests and steps of the page stores until {@link #release}. */
    void hold(Predicate<Object> filter) {
        isHeld = filter;
    }

    void awaitHeld() {
        assertThat(world.runUntil(() -> !held.isEmpty(), Duration.ofSeconds(30)))
                .isTrue();
    }

    void release() {
        isHeld = request -> false;
        held.forEach(Runnable::run);
        held.clear();
    }

    /** An asynchronous request to a page store. */
    interface Request<T extends @Nullable Object> {
        void start(AtomicExecutor operation, long deadlineNanos, Consumer<T> callback);
    }

    <T extends @Nullable Object> T await(NodeId node, Request<T> request) {
        return inProcess(
                node,
                (process, callback) -> request.start(
                        process.newPageOperation(), process.monotonicNanos() + TIMEOUT.toNanos(), callback));
    }

    <T extends @Nullable Object> T inProcess(NodeId node, BiConsumer<MurmurProcess, Consumer<T>> task) {
        List<T> results = new ArrayList<>();
        world.runInProcess(node, process -> task.accept((MurmurProcess) process, results::add));
        // The request of a waiting client outlives its deadline.
        assertThat(world.runUntil(() -> !results.isEmpty(), Duration.ofMinutes(1)))
                .as("%s", world.violations())
                .isTrue();
        return results.getFirst();
    }

    static <R> R resultOf(CasOutcome<R> outcome) {
        assertThat(outcome).isInstanceOf(CasOutcome.Done.class);
        return ((CasOutcome.Done<R>) outcome).result();
    }

    static List<String> elements(int count) {
        return IntStream.range(0, count).mapToObj(index -> "element-" + index).toList();
    }

    <R> CasOutcome<R> change(NodeId node, Key key, Function<PageContext, UpdateFunction<R>> function) {
        return await(
                node,
                (operation, deadline, callback) -> operation.update(
                        key,
                        level,
                        deadline - TIMEOUT.toNanos(),
                        deadline,
                        null,
                        function.apply(operation.pages(key)),
                        callback));
    }

    CasOutcome<Boolean> put(NodeId node, Key key, TypedValue value, long ttlMillis) {
        return change(
                node,
                key,
                pages -> (cell, now) ->
                        new UpdateFunction.Update.Put<>(value, ttlMillis == 0 ? Cell.NEVER : now + ttlMillis, true));
    }

    TypedValue encode(Cell.@Nullable Live cell, PageContext pages, Consumer<Editor> edit) {
        Editor list = lists.open(cell, pages);
        edit.accept(list);
        return list.encode("test");
    }

    CasOutcome<Boolean> edit(NodeId node, Key key, Consumer<Editor> edit) {
        return change(
                node,
                key,
                pages -> (cell, now) -> new UpdateFunction.Update.Put<>(encode(cell, pages, edit), Cell.NEVER, true));
    }

    /** Like {@link #append}, without waiting. Call it within the process. */
    void startAppend(MurmurProcess process, Key key, int count, Consumer<CasOutcome<Boolean>> callback) {
        AtomicExecutor operation = process.newPageOperation();
        Consumer<Editor> edit = list -> list.insert(list.size(), elements(count));
        long now = process.monotonicNanos();
        operation.update(
                key,
                level,
                now,
                now + TIMEOUT.toNanos(),
                null,
                (cell, millis) ->
                        new UpdateFunction.Update.Put<>(encode(cell, operation.pages(key), edit), Cell.NEVER, true),
                callback);
    }

    void append(NodeId node, Key key, int count) {
        resultOf(edit(node, key, list -> list.insert(list.size(), elements(count))));
    }

    /** Appends one element for a client that stays connected, like a Redis client, and so may start late. */
    void appendWithWaitingClient(NodeId node, Key key) {
        CasOutcome<Boolean> outcome = inProcess(node, (process, callback) -> {
            AtomicExecutor operation = process.newPageOperation(Duration.ZERO, () -> true);
            UpdateFunction<Boolean> append = (cell, wallMillis) -> new UpdateFunction.Update.Put<>(
                    encode(cell, operation.pages(key), list -> list.insert(list.size(), elements(1))),
                    Cell.NEVER,
                    true);
            long now = process.monotonicNanos();
            operation.update(key, level, now, now + TIMEOUT.toNanos(), null, append, callback);
        });
        resultOf(outcome);
    }

    void apply(NodeId node, Key key, RegisterAction action) {
        RegisterOperation.Result result =
                inProcess(node, (process, callback) -> process.change(key, action, TIMEOUT, null, callback));
        assertThat(result).isInstanceOf(RegisterOperation.Done.class);
    }

    CasOutcome<Boolean> transact(NodeId node, Key one, Key other, UnaryOperator<List<Cell>> function) {
        List<Key> keys = Stream.of(one, other).sorted().toList();
        TransactionRun.Task<Boolean> task = run -> {
            List<Cell> current = keys.stream().map(run::get).toList();
            List<Cell> next = function.apply(current);
            for (int index = 0; index < keys.size(); index++) {
                if (!next.get(index).equals(current.get(index))) {
                    run.put(keys.get(index), next.get(index));
                }
            }
            return true;
        };
        return await(
                node,
                (operation, deadline, callback) ->
                        operation.transact(keys, level, deadline - TIMEOUT.toNanos(), deadline, task, callback));
    }

    CasOutcome<Boolean> rename(NodeId node, Key source, Key target) {
        TransactionRun.Task<Boolean> task = run -> {
            run.put(target, run.get(source));
            run.put(source, new Cell.Tombstone(Version.ZERO));
            return true;
        };
        return await(
                node,
                (operation, deadline, callback) -> operation.transact(
                        List.of(source, target), level, deadline - TIMEOUT.toNanos(), deadline, task, callback));
    }

    void swap(NodeId node, Key one, Key other) {
        resultOf(transact(node, one, other, List::reversed));
    }

    Cell.Live root(NodeId node, Key key) {
        return resultOf(change(node, key, pages -> new RootSteps.Read(false))).orElseThrow();
    }

    /** Reads all elements of a root, and returns their number. */
    CasOutcome<Integer> read(NodeId node, Key key, Cell.Live root) {
        return await(
                node,
                (operation, deadline, callback) -> operation.read(
                        key,
                        root,
                        deadline,
                        cell -> {
                            Editor list = lists.open(cell, operation.pages(key));
                            return list.read(0, list.size()).size();
                        },
                        callback));
    }

    CasOutcome<Integer> read(NodeId node, Key key) {
        return read(node, key, root(node, key));
    }

    /** Reads a list as a client does at LOCAL_QUORUM, without an atomic operation, and returns its size. */
    CasOutcome<Integer> readPlainly(NodeId node, Key key) {
        ClientReply reply = inProcess(node, (process, callback) -> {
            long deadline = process.monotonicNanos() + TIMEOUT.toNanos();
            ClientRequest get = new ClientRequest.Get(0, 0, deadline, key, Consistency.LOCAL_QUORUM);
            EngineShard shard = process.engine().shardOf(key);
            shard.loop().execute(() -> shard.quorum().coordinate(get, callback));
        });
        Cell.Live root = ((ClientReply.Value) ((ClientReply.One) reply).result()).cell();
        return root == null ? new CasOutcome.Done<>(0, null, 0) : read(node, key, root);
    }

    /** Starts the pause of a backup on the shard of a key. */
    void pauseForBackup(NodeId node, Key key) {
        inProcess(node, (process, callback) -> {
            EngineShard shard = process.engine().shardOf(key);
            shard.loop()
                    .execute(() ->
                            shard.quorum().backupPause().start(Duration.ofSeconds(5), () -> callback.accept(true)));
        });
    }

    /** Returns the values that one node stores. */
    Map<Key, TypedValue> snapshot(NodeId node) {
        return new PageAudit(world, List.of(node)).values();
    }

    /** Returns the stored pages and owner records. */
    Map<Key, TypedValue> pages() {
        Map<Key, TypedValue> values = pageAudit().values();
        values.keySet().removeIf(key -> PageKeys.collectionOf(key) == null);
        return values;
    }

    /** Waits for several rounds of the sweeper, and returns the missing and orphaned pages. */
    List<Violation> audit() {
        run(20);
        assertThat(world.violations()).isEmpty();
        return pageAudit().await(Duration.ZERO);
    }

    private PageAudit pageAudit() {
        return new PageAudit(world, nodes.stream().filter(world::isUp).toList());
    }
}
