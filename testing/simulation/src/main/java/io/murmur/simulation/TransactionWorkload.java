package io.murmur.simulation;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.simulation.listappend.ListAppendCheck;
import io.murmur.simulation.listappend.ListOperation;
import io.murmur.simulation.listappend.ListTransaction;
import io.murmur.simulation.listappend.ListTransaction.Outcome;
import io.murmur.simulation.listappend.TransactionGenerator;
import io.murmur.simulation.listappend.TransactionGenerator.Request;
import io.murmur.simulation.listappend.TransactionGenerator.Shape;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.TransactionView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A workload of transactions, single-key atomic operations, multi-key reads, and plain reads and writes on lists, which
 * are stored as strings. Some transactions find their keys while they run. One hot key is in a second cache, which odd
 * seeds clear, and one seed in three has large transactions. Runs that exercise read leases mostly repeat reads of
 * one or several hot keys. {@link ListAppendCheck} checks the results.
 */
public final class TransactionWorkload extends AbstractWorkload {

    private static final int OPERATIONS = 240;
    private static final int OPERATIONS_WITH_LEASES = 2_000;

    /** In a run that exercises read leases, one operation in this many is not a repeated read. */
    private static final int OPERATIONS_PER_CHANGE = 30;

    private static final int KEYS_PER_FINAL_READ = 50;

    private final List<ListTransaction> history = new ArrayList<>();
    private final Bursts clients;
    private final int operationCount;
    private final int hotKeys;
    private final TransactionGenerator generator;

    /** The only key of the second cache. */
    private final String clearedKey;

    private int lastId;
    private int unreadKeys;

    public TransactionWorkload(Context context) {
        super(context);
        boolean hasLeases = context.settings().exercisesLeases();
        this.operationCount = hasLeases ? OPERATIONS_WITH_LEASES : OPERATIONS;
        // The pauses between bursts are shorter than the term of a lease.
        this.clients = hasLeases
                ? new Bursts(6, random.nextLong(10, 40), 6, operationCount)
                : new Bursts(random.nextInt(3, 9), random.nextLong(200, 1_200), 8, operationCount);
        boolean isContended = context.settings().isContended();
        this.hotKeys = isContended ? 2 : random.nextInt(5, hasLeases ? 7 : 16);
        this.generator = new TransactionGenerator(
                world.newRandom(), hotKeys, Integer.MAX_VALUE, context.seed() % 3 == 2 && !isContended ? 0.02 : 0);
        this.clearedKey = isContended ? "unused" : generator.key(3);
    }

    @Override
    public void start() {
        clients.start(this::run);
    }

    private void run(NodeId node, Runnable onDone) {
        if (context.settings().exercisesLeases() && random.nextInt(OPERATIONS_PER_CHANGE) > 0) {
            new Call(node, generator.nextRead(random.nextBoolean() ? 1 : 3), isCommitted -> onDone.run()).start();
            return;
        }
        int choice = random.nextInt(32);
        if (choice == 0 && context.settings().areCachesCleared() && context.seed() % 2 == 1) {
            Request delete = new Request(Shape.PLAIN_WRITE, List.of(new ListOperation.Delete(clearedKey)));
            new Call(node, delete, isCommitted -> onDone.run()).change(new RegisterAction.Clear());
            return;
        }
        // These requests come through several nodes, which then transfer their batches.
        boolean isContending = choice == 4 || choice == 5;
        List<Request> requests = switch (choice) {
            case 1 -> generator.nextOnOneKey(random.nextInt(2, 8));
            case 2, 3 ->
                Stream.generate(generator::next).limit(random.nextInt(2, 6)).toList();
            case 4, 5 -> Stream.generate(generator::nextContending).limit(5).toList();
            case 6, 7 -> generator.nextUnrelated();
            case 8, 9, 10 ->
                List.of(Request.reading(
                        random.ints(3, 0, hotKeys).mapToObj(generator::key).toList()));
            default -> List.of(generator.next());
        };
        int[] inFlight = {requests.size()};
        for (Request request : requests) {
            NodeId other = isContending ? pickCoordinator() : node;
            new Call(world.isUp(other) ? other : node, request, isCommitted -> {
                        if (--inFlight[0] == 0) {
                            onDone.run();
                        }
                    })
                    .start();
        }
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        world.collectProcessCounters();
        List<String> keys = generator.usedKeys();
        unreadKeys = keys.size();
        for (int from = 0; from < keys.size(); from += KEYS_PER_FINAL_READ) {
            List<String> some = keys.subList(from, Math.min(keys.size(), from + KEYS_PER_FINAL_READ));
            readFinally(
                    Duration.ofMillis(100),
                    onDone -> new Call(pick(coordinators), Request.reading(some), isCommitted -> {
                                unreadKeys -= isCommitted ? some.size() : 0;
                                onDone.accept(isCommitted);
                            })
                            .start());
        }
    }

    @Override
    public List<Violation> check(long healedNanos) {
        List<Violation> violations = new ArrayList<>();
        if (unreadKeys > 0) {
            violations.add(
                    new Violation("after faults end, transactions succeed", unreadKeys + " keys could not be read"));
        }
        ListAppendCheck.check(history)
                .forEach(anomaly ->
                        violations.add(new Violation("transactions are strictly serializable", anomaly.toString())));
        return violations;
    }

    @Override
    public String toString() {
        return clients + ", " + operationCount + " operations on " + hotKeys + " hot keys";
    }

    private Key keyOf(String name) {
        return Key.of((name.equals(clearedKey) ? ClusterScenario.SMALL : ClusterScenario.CACHE).name(), name);
    }

    /**
     * Runs operations, and returns them with their results.
     *
     * @param candidates the keys of which one more is read at the end, depending on the results
     */
    private List<ListOperation> apply(TransactionView view, List<ListOperation> operations, List<String> candidates) {
        List<ListOperation> results = new ArrayList<>();
        operations.forEach(operation -> results.add(apply(view, operation)));
        if (!candidates.isEmpty()) {
            String chosen = candidates.get(Math.floorMod(results.hashCode(), candidates.size()));
            results.add(apply(view, new ListOperation.Read(chosen, null)));
        }
        return results;
    }

    private ListOperation apply(TransactionView view, ListOperation operation) {
        Key key = keyOf(operation.key());
        switch (operation) {
            case ListOperation.Read read -> {
                return ListOperation.Read.of(read.key(), text(view.get(key)));
            }
            case ListOperation.Append append ->
                view.put(key, live(text(view.get(key)) + ListOperation.encode(append.element())));
            case ListOperation.Replace replace -> view.put(key, live(ListOperation.encode(replace.element())));
            case ListOperation.Delete ignored -> view.put(key, new Cell.Tombstone(Version.ZERO));
        }
        return operation;
    }

    private static String text(Cell cell) {
        return cell instanceof Cell.Live live ? PaddedText.decode(live.bytes()) : "";
    }

    private static Cell live(String text) {
        return new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(PaddedText.encode(text)));
    }

    /** One request of a client. */
    private final class Call {
        private final String name;
        private final NodeId node;
        private final Request request;
        private final Consumer<Boolean> callback;
        private final long startNanos = world.nowNanos();
        private boolean isClear;
        private boolean isEnded;

        /** Starts the client's timeout. The callback receives whether the request has committed. */
        Call(NodeId node, Request request, Consumer<Boolean> callback) {
            this.name = "T" + ++lastId + " at " + world.formatter().of(node);
            this.node = node;
            this.request = request;
            this.callback = callback;
            world.log("lists", name + ": " + request.shape() + " " + request.operations());
            world.after(ClusterScenario.CLIENT_TIMEOUT, () -> end(Outcome.UNKNOWN, request.operations()));
        }

        void start() {
            ListOperation first = request.operations().getFirst();
            switch (request.shape()) {
                case PLAIN_READ ->
                    world.runInProcess(node, process -> process.get(keyOf(first.key()), TIMEOUT, this::end));
                case SINGLE, PLAIN_WRITE -> change(actionOf(first, request.shape() == Shape.SINGLE));
                case READ_ONLY -> {
                    if (random.nextInt(context.settings().exercisesLeases() ? OPERATIONS_PER_CHANGE : 4) == 0) {
                        transact();
                    } else {
                        getAll();
                    }
                }
                default -> transact();
            }
        }

        private static RegisterAction actionOf(ListOperation operation, boolean isAtomic) {
            return switch (operation) {
                case ListOperation.Read ignored -> new RegisterAction.Read();
                case ListOperation.Append append -> new RegisterAction.Append(ListOperation.encode(append.element()));
                case ListOperation.Replace replace ->
                    new RegisterAction.Write(ListOperation.encode(replace.element()), RegisterAction.FOREVER, isAtomic);
                case ListOperation.Delete ignored -> new RegisterAction.Delete(isAtomic);
            };
        }

        void change(RegisterAction action) {
            isClear = action instanceof RegisterAction.Clear;
            Key key = keyOf(request.operations().getFirst().key());
            world.runInProcess(node, process -> process.change(key, action, TIMEOUT, null, this::end));
        }

        private void getAll() {
            List<String> names = request.keys();
            List<Key> keys = names.stream().map(TransactionWorkload.this::keyOf).toList();
            world.runInProcess(
                    node,
                    process -> process.getAll(keys, TIMEOUT, outcome -> {
                        if (outcome instanceof CasOutcome.Done<List<Cell>> done) {
                            List<ListOperation> results = new ArrayList<>();
                            for (int index = 0; index < names.size(); index++) {
                                results.add(ListOperation.Read.of(
                                        names.get(index), text(done.result().get(index))));
                            }
                            end(Outcome.COMMITTED, results);
                        } else {
                            end(Outcome.ABORTED, request.operations());
                        }
                    }));
        }

        private void transact() {
            List<String> names = request.keys();
            boolean findsKeys = request.shape() != Shape.BLIND && random.nextInt(3) == 0;
            int declared = findsKeys ? random.nextInt(names.size() + 1) : names.size();
            List<String> candidates = findsKeys ? List.of(generator.key(0), generator.key(4)) : List.of();
            List<Key> keys = names.stream()
                    .limit(declared)
                    .map(TransactionWorkload.this::keyOf)
                    .toList();
            TransactionFunction<List<ListOperation>> function =
                    view -> CompletableFuture.completedFuture(apply(view, request.operations(), candidates));
            world.runInProcess(node, process -> process.transact(keys, TIMEOUT, function, this::end));
        }

        private void end(CasOutcome<List<ListOperation>> outcome) {
            switch (outcome) {
                case CasOutcome.Done<List<ListOperation>> done -> end(Outcome.COMMITTED, done.result());
                case CasOutcome.Failed<List<ListOperation>> failed -> {
                    world.count("transactions failed: " + failed.failure().name());
                    boolean isAborted = failed.failure().effect() == Failure.Effect.NONE;
                    end(isAborted ? Outcome.ABORTED : Outcome.UNKNOWN, request.operations());
                }
            }
        }

        private void end(RegisterOperation.Result result) {
            switch (result) {
                case RegisterOperation.Done done -> end(Outcome.COMMITTED, resultsOf(done.returnValue()));
                case RegisterOperation.NotDone ignored -> end(Outcome.ABORTED, request.operations());
                case RegisterOperation.Unknown ignored -> end(Outcome.UNKNOWN, request.operations());
            }
        }

        /** Returns the operations of a single-key request. An append also returns the new list. */
        private List<ListOperation> resultsOf(@Nullable String text) {
            ListOperation operation = request.operations().getFirst();
            return switch (operation) {
                case ListOperation.Read read -> List.of(ListOperation.Read.of(read.key(), text));
                case ListOperation.Append append -> List.of(append, ListOperation.Read.of(append.key(), text));
                default -> List.of(operation);
            };
        }

        private void end(Outcome outcome, List<ListOperation> operations) {
            if (isEnded) {
                return;
            }
            isEnded = true;
            world.log("lists", name + ": " + outcome + " " + operations);
            world.count((request.shape() + " " + outcome).replace('_', ' ').toLowerCase(Locale.ROOT));
            history.add(new ListTransaction(
                    name,
                    ListTransaction.Position.NONE,
                    operations,
                    isClear && context.mayRepeatClears(),
                    startNanos,
                    world.nowNanos(),
                    outcome));
            callback.accept(outcome == Outcome.COMMITTED);
        }
    }
}
