package io.murmur.simulation;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.TransactionView;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.simulation.register.RegisterAction;
import io.murmur.simulation.register.RegisterOperation;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A workload of bank transfers and reads across slots and caches, mixed with single-slot transactions and single-key
 * operations. Some transactions do not declare all their keys. In odd seeds, they also write a key that is overwritten
 * and cleared meanwhile. {@link TransactionHistory} checks the results.
 */
public final class TransactionWorkload extends AbstractWorkload {

    private static final Key SCRATCH = Key.of(ClusterScenario.SMALL.name(), "scratch");
    private static final int OPERATIONS = 240;

    private final TransactionHistory history = new TransactionHistory();
    private final List<Key> accounts = new ArrayList<>();
    private final Bursts clients;

    private @Nullable Map<Key, String> audited;
    private int lastId;

    public TransactionWorkload(Context context) {
        super(context);
        this.clients = new Bursts(random.nextInt(3, 9), random.nextLong(200, 1_200), 8, OPERATIONS);
        int count = random.nextInt(4, 10);
        for (int index = 0; index < count; index++) {
            String cache = index == 2 ? ClusterScenario.coldCache(context.seed()) : ClusterScenario.CACHE.name();
            accounts.add(Key.of(cache, (index < 2 ? "{bank}" : "account-") + index));
        }
    }

    @Override
    public void start() {
        clients.start(this::run);
    }

    private void run(NodeId node, Runnable onDone) {
        List<Key> shuffled = new ArrayList<>(accounts);
        Collections.shuffle(shuffled, random);
        List<Key> keys = new ArrayList<>(shuffled.subList(0, random.nextInt(2, 5)));
        Map<Key, Integer> amounts = new TreeMap<>();
        int kind = random.nextInt(10);
        switch (kind) {
            case 0 -> keys = shuffled;
            case 1, 2, 3, 4 -> amounts.put(keys.getFirst(), 0);
            default -> {
                keys = kind == 5 ? new ArrayList<>(accounts.subList(0, 2)) : keys;
                int amount = random.nextInt(1, 100);
                amounts.put(keys.get(0), amount);
                amounts.put(keys.get(1), -amount);
            }
        }
        if (kind == 6 && context.seed() % 2 == 1) {
            keys.add(SCRATCH);
            amounts.put(SCRATCH, 0);
            disturbScratch();
        }
        Call call = new Call(amounts, seen -> onDone.run());
        if (kind == 1) {
            call.append(node, keys.getFirst());
        } else {
            call.transact(node, keys);
        }
    }

    private void disturbScratch() {
        RegisterAction action = random.nextBoolean() ? new RegisterAction.Clear() : new RegisterAction.Delete(false);
        world.after(
                Duration.ofMillis(random.nextInt(20)),
                () -> world.runInProcess(
                        pickCoordinator(), process -> process.change(SCRATCH, action, TIMEOUT, null, result -> {})));
    }

    @Override
    public void startFinalReads(List<NodeId> coordinators) {
        readFinally(Duration.ofMillis(100), onDone -> {
            Call call = new Call(Map.of(), seen -> {
                audited = seen;
                onDone.accept(seen != null);
            });
            call.transact(pick(coordinators), accounts);
        });
    }

    @Override
    public List<Violation> check(long healedNanos) {
        return audited == null
                ? List.of(new Violation("after faults end, transactions succeed", "the accounts could not be read"))
                : history.check(audited);
    }

    @Override
    public String toString() {
        return clients + ", " + OPERATIONS + " transactions on " + accounts.size() + " accounts";
    }

    /** One operation of a client. */
    private final class Call {
        private final int id = ++lastId;
        private final long startNanos = world.nowNanos();
        private final Map<Key, Integer> amounts;
        private final Consumer<@Nullable Map<Key, String>> callback;
        private boolean isEnded;

        Call(Map<Key, Integer> amounts, Consumer<@Nullable Map<Key, String>> callback) {
            this.amounts = amounts;
            this.callback = callback;
            world.after(ClusterScenario.CLIENT_TIMEOUT, () -> end(null, false));
        }

        void append(NodeId node, Key key) {
            String entry = TransactionHistory.entry(id, 0);
            world.runInProcess(
                    node,
                    process -> process.change(key, new RegisterAction.Append(entry), TIMEOUT, null, result -> {
                        String after = result instanceof RegisterOperation.Done done ? done.returnValue() : null;
                        end(
                                after == null ? null : Map.of(key, after.substring(0, after.length() - entry.length())),
                                result instanceof RegisterOperation.NotDone);
                    }));
        }

        void transact(NodeId node, List<Key> unsorted) {
            List<Key> keys = unsorted.stream().sorted().toList();
            List<Key> declared = random.nextInt(3) == 0 ? keys.subList(1, keys.size()) : keys;
            TransactionFunction<Map<Key, String>> function = view -> CompletableFuture.completedFuture(apply(keys, view));
            world.log("bank", id + " on " + keys + " by " + world.formatter().of(node));
            world.runInProcess(
                    node,
                    process -> process.transact(declared, TIMEOUT, function, outcome -> {
                        switch (outcome) {
                            case CasOutcome.Done<Map<Key, String>> done -> {
                                if (!Objects.requireNonNull(done.version())
                                        .node()
                                        .equals(node)) {
                                    world.count("transactions done as a guest");
                                }
                                end(done.result(), false);
                            }
                            case CasOutcome.Failed<Map<Key, String>> failed -> {
                                world.count("transactions failed: "
                                        + failed.failure().name());
                                end(null, failed.failure().effect() == Failure.Effect.NONE);
                            }
                        }
                    }));
        }

        private Map<Key, String> apply(List<Key> keys, TransactionView view) {
            Map<Key, String> seen = new TreeMap<>();
            
            for (int index = 0; index < keys.size(); index++) {
                String account = view.get(keys.get(index)) instanceof Cell.Live live
                        ? new String(live.bytes(), StandardCharsets.UTF_8)
                        : "";
                seen.put(keys.get(index), account);
                Integer amount = amounts.get(keys.get(index));
                if (amount != null) {
                    byte[] value = (account + TransactionHistory.entry(id, amount)).getBytes(StandardCharsets.UTF_8);
                    view.put(keys.get(index), new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(value)));
                }
            }
            return seen;
        }

        private void end(@Nullable Map<Key, String> seen, boolean isRejected) {
            if (isEnded) {
                return;
            }
            isEnded = true;
            String outcome = seen != null ? "done" : isRejected ? "not done" : "unknown";
            world.log("bank", id + " " + outcome);
            world.count("transactions " + outcome);
            history.add(
                    new TransactionHistory.Transaction(id, amounts, startNanos, world.nowNanos(), seen, isRejected));
            callback.accept(seen);
        }
    }
}
