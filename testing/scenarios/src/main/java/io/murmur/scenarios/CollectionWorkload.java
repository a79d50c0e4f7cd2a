package io.murmur.scenarios;

import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.page.RootSteps;
import io.murmur.datatypes.page.RunResult;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.scenarios.CheckedLists.Editor;
import io.murmur.scenarios.CheckedLists.Model;
import io.murmur.simulation.AbstractWorkload;
import io.murmur.simulation.ClusterScenario;
import io.murmur.simulation.Violation;
import io.murmur.simulation.register.LinearizabilityCheck;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.simulation.register.Verdict;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A workload on paged lists in different slots: insertions, reads, moves of elements, and renames. Each change replaces
 * the id of its list's last writer, so the history of a key must be that of a linearizable register. In even seeds,
 * lists are also trimmed, replaced, deleted, cleared and given a TTL. Otherwise every element must remain, unless
 * caches evict.
 */
final class CollectionWorkload extends AbstractWorkload {
    private static final Duration SWEEP_TIMEOUT = Duration.ofMinutes(2);
    private static final int OPERATIONS = 120;

    private final CheckedLists lists;
    private final List<Key> keys;
    private final boolean isDestructive;
    private final Bursts clients;
    private final Map<Key, List<RegisterOperation>> histories = new TreeMap<>();
    private final Set<String> acknowledged = new TreeSet<>();
    private final Map<Key, Model> finalLists = new TreeMap<>();
    private List<NodeId> finalNodes = List.of();
    private int lastId;

    CollectionWorkload(Context context) {
        super(context);
        this.lists = new CheckedLists(world);
        this.isDestructive = context.seed() % 2 == 0 || context.settings().isContended();
        this.clients = new Bursts(random.nextInt(2, 6), random.nextLong(300, 2_000), 6, OPERATIONS);
        this.keys = Stream.of("{jobs}0", "list-1", "{jobs}2", "list-3", "list-4")
                .limit(context.settings().isContended() ? 2 : random.nextInt(2, 6))
                .map(name -> Key.of(ClusterScenario.CACHE.name(), name))
                .toList();
    }

    @Override
    public void start() {
        clients.start((node, onDone) -> run(new Call(node, seen -> onDone.run())));
    }

    private void run(Call call) {
        Key key = pick(keys);
        Key other =
                pick(keys.stream().filter(candidate -> !candidate.equals(key)).toList());
        double position = Math.clamp(random.nextDouble(-0.5, 1.5), 0, 1);
        switch (random.nextInt(isDestructive ? 26 : 20)) {
            case 0, 1, 2, 3 -> call.read(key);
            case 4, 5, 6, 7 ->
                call.transact(key, other, false, (from, to) -> {
                    to.insert(to.size(), removeSome(from, position, 6));
                    return List.of(from, to);
                });
            case 8, 9 -> call.transact(key, other, false, (from, to) -> List.of(to, from));
            case 10 -> call.insert(key, position, 60, RegisterAction.FOREVER);
            case 20, 21 -> call.change(key, RegisterAction.FOREVER, list -> removeSome(list, position, 40));
            case 22, 23 -> call.transact(key, other, true, (from, to) -> List.of(to, from));
            case 24 -> call.insert(key, position, 8, random.nextLong(100, 3_000));
            case 25 ->
                call.delete(
                        key,
                        random.nextInt(4) == 0 && context.settings().areCachesCleared()
                                ? new RegisterAction.Clear()
                                : new RegisterAction.Delete(random.nextBoolean()));
            default -> call.insert(key, position, random.nextInt(1, 6), RegisterAction.FOREVER);
        }
    }

    private static List<String> removeSome(Editor list, double position, int maxCount) {
        int count = Math.min(maxCount, list.size());
        int from = (int) (position * (list.size() - count));
        return list.remove(from, from + count);
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        finalNodes = coordinators;
        world.collectProcessCounters();
        for (Key key : keys) {
            readFinally(Duration.ofSeconds(1), onDone -> {
                Call call = new Call(pick(finalNodes), seen -> {
                    finalLists.putAll(seen);
                    onDone.accept(!seen.isEmpty());
                });
                call.read(key);
            });
        }
    }

    @Override
    public List<Violation> check(long healedNanos) {
        if (finalLists.size() < keys.size()) {
            return List.of(
                    new Violation("after faults end, collections are readable", "read only " + finalLists.keySet()));
        }
        List<Violation> violations = new ArrayList<>(new PageAudit(world, finalNodes).await(SWEEP_TIMEOUT));
        CacheSizeLimit.Eviction eviction = context.settings().eviction();
        LinearizabilityCheck check = new LinearizabilityCheck(ClusterScenario.MAX_CLOCK_DRIFT.plusMillis(2), eviction);
        histories.forEach((key, history) -> {
            Verdict verdict = check.check(history);
            if (!(verdict instanceof Verdict.Linearizable)) {
                violations.add(new Violation("collections are linearizable", key + ": " + verdict));
            }
        });
        List<String> remaining = finalLists.values().stream()
                .flatMap(list -> list.elements().stream())
                .toList();
        if (new HashSet<>(remaining).size() < remaining.size()) {
            violations.add(new Violation("moves and renames duplicate nothing", finalLists.toString()));
        }
        remaining.forEach(acknowledged::remove);
        if (!isDestructive && eviction == CacheSizeLimit.Eviction.NONE && !acknowledged.isEmpty()) {
            violations.add(new Violation("moves and renames lose nothing", acknowledged.toString()));
        }
        return Collections.unmodifiableList(violations);
    }

    @Override
    public String toString() {
        return clients + ", " + OPERATIONS + " operations on " + keys.size() + " collections";
    }

    /** One operation of a client. Its callback receives the previous lists, or none after a failure. */
    private final class Call {
        private final String id = "<" + ++lastId + ">";
        private final long startNanos = world.nowNanos();
        private final NodeId node;
        private final Consumer<Map<Key, Model>> callback;
        private final Map<Key, RegisterAction> actions = new TreeMap<>();
        private final List<String> added = new ArrayList<>();
        private boolean isEnded;

        Call(NodeId node, Consumer<Map<Key, Model>> callback) {
            this.node = node;
            this.callback = callback;
            world.after(ClusterScenario.CLIENT_TIMEOUT, () -> end(new RegisterOperation.Unknown("no reply")));
        }

        void read(Key key) {
            actions.put(key, new RegisterAction.Read());
            submit((operation, now) -> operation.<Optional<Cell.Live>>update(
                    key, Consistency.SERIAL, now, now + TIMEOUT.toNanos(), null, new RootSteps.Read(false), outcome -> {
                        switch (outcome) {
                            case CasOutcome.Failed<?> failed -> fail(failed.failure());
                            case CasOutcome.Done<Optional<Cell.Live>> done ->
                                operation.read(
                                        key,
                                        done.result().orElse(null),
                                        now + TIMEOUT.toNanos(),
                                        cell -> {
                                            Editor list = lists.open(cell, operation.pages(key));
                                            list.read(0, list.size());
                                            return Map.of(key, list.original());
                                        },
                                        this::complete);
                        }
                    }));
        }

        void insert(Key key, double position, int count, long ttlMillis) {
            for (int index = 0; index < count; index++) {
                added.add(id + index + "-".repeat(random.nextInt(8) == 0 ? 30 : 4));
            }
            change(key, ttlMillis, list -> list.insert((int) (position * list.size()), added));
        }

        void change(Key key, long ttlMillis, Consumer<Editor> edit) {
            actions.put(key, new RegisterAction.GetAndSet(id, ttlMillis));
            submit((operation, now) -> operation.update(
                    key,
                    Consistency.SERIAL,
                    now,
                    now + TIMEOUT.toNanos(),
                    null,
                    (cell, wallMillis) -> {
                        Editor list = lists.open(cell, operation.pages(key));
                        edit.accept(list);
                        long expiry = ttlMillis == RegisterAction.FOREVER ? Cell.NEVER : wallMillis + ttlMillis;
                        return new UpdateFunction.Update.Put<>(list.encode(id), expiry, Map.of(key, list.original()));
                    },
                    this::complete));
        }

        /** Replaces the lists of two keys with the two that {@code edit} returns. */
        void transact(Key source, Key target, boolean deletesSource, BiFunction<Editor, Editor, List<Editor>> edit) {
            RegisterAction write = new RegisterAction.GetAndSet(id, RegisterAction.FOREVER);
            actions.put(source, deletesSource ? new RegisterAction.Delete(true) : write);
            actions.put(target, write);
            // The transaction discovers the other keys.
            List<Key> declared = List.of(source, target).subList(0, Math.min(2, random.nextInt(5)));
            boolean isSlow = random.nextInt(4) == 0;
            submit((operation, now) -> operation.transact(
                    declared,
                    Consistency.SERIAL,
                    now,
                    now + TIMEOUT.toNanos(),
                    run -> {
                        if (isSlow && !run.isOnWorker()) {
                            throw new RunResult.NeedWorker().toException();
                        }
                        Editor from = lists.open(run.get(source), operation.pages(source));
                        Editor to = lists.open(run.get(target), operation.pages(target));
                        List<Editor> edited = edit.apply(from, to);
                        run.put(source, deletesSource ? new Cell.Tombstone(Version.ZERO) : cellOf(edited.get(0)));
                        run.put(target, cellOf(edited.get(1)));
                        return deletesSource
                                ? Map.of(target, to.original())
                                : Map.of(source, from.original(), target, to.original());
                    },
                    this::complete));
        }

        private Cell cellOf(Editor list) {
            return new Cell.Live(Version.ZERO, Cell.NEVER, list.encode(id));
        }

        void delete(Key key, RegisterAction action) {
            (action instanceof RegisterAction.Clear ? keys : List.of(key)).forEach(each -> actions.put(each, action));
            world.runInProcess(node, process -> process.change(key, action, TIMEOUT, null, this::end));
        }

        private void submit(BiConsumer<AtomicExecutor, Long> request) {
            world.log("lists", id + " " + actions);
            world.runInProcess(node, process -> {
                MurmurProcess murmur = (MurmurProcess) process;
                if (murmur.servesPages()) {
                    AtomicExecutor operation = random.nextBoolean()
                            ? murmur.newPageOperation()
                            : murmur.newPageOperation(Duration.ofMillis(random.nextInt(200)), () -> !isEnded);
                    request.accept(operation, murmur.monotonicNanos());
                } else {
                    end(new RegisterOperation.NotDone("not served"));
                }
            });
        }

        private void complete(CasOutcome<Map<Key, Model>> outcome) {
            switch (outcome) {
                case CasOutcome.Failed<?> failed -> fail(failed.failure());
                case CasOutcome.Done<Map<Key, Model>> done -> {
                    acknowledged.addAll(added);
                    end(new RegisterOperation.Done(null), done.result());
                }
            }
        }

        private void fail(Failure failure) {
            if (!(failure instanceof Failure.Timeout) && failure.message().matches(".*(collection|internal error).*")) {
                world.violation(new Violation("no reachable page is missing", failure.message()));
            }
            world.count("operations failed: " + failure.name());
            end(
                    failure.effect() == Failure.Effect.NONE
                            ? new RegisterOperation.NotDone(failure.name())
                            : new RegisterOperation.Unknown(failure.name()));
        }

        private void end(RegisterOperation.Result result) {
            end(result, Map.of());
        }

        private void end(RegisterOperation.Result result, Map<Key, Model> seen) {
            if (isEnded) {
                return;
            }
            isEnded = true;
            world.log("lists", id + " " + result);
            world.count("operations " + result.getClass().getSimpleName());
            actions.forEach((key, action) -> {
                Model previous = seen.get(key);
                RegisterOperation operation = new RegisterOperation(
                        id,
                        action,
                        startNanos,
                        world.nowNanos(),
                        previous == null ? result : new RegisterOperation.Done(previous.writer()));
                histories.computeIfAbsent(key, ignored -> new ArrayList<>()).add(operation);
            });
            callback.accept(seen);
        }
    }
}
