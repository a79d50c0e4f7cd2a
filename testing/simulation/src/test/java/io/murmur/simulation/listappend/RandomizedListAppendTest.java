package io.murmur.simulation.listappend;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.simulation.listappend.ListTransaction.Outcome;
import io.murmur.simulation.listappend.TransactionGenerator.Request;
import io.murmur.simulation.listappend.TransactionGenerator.Shape;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the histories of a model that runs each transaction at a random time between its start and its end. */
class RandomizedListAppendTest {

    private static final int CONNECTIONS = 5;

    @Test
    void acceptsValidHistories() {
        for (int seed = 0; seed < 200; seed++) {
            assertThat(ListAppendCheck.check(history(seed, 80, 0)))
                    .as("seed " + seed)
                    .isEmpty();
        }
    }

    /** A check that compares all pairs of transactions would not finish in reasonable time. */
    @Test
    void acceptsLongHistory() {
        assertThat(ListAppendCheck.check(history(1, 30_000, 0))).isEmpty();
    }

    @Test
    void findsReadsThatAreNotAtomicWithTheirWrites() {
        assertThat(IntStream.range(0, 50))
                .allMatch(seed -> !ListAppendCheck.check(history(seed, 400, 10)).isEmpty());
    }

    /** A time at which the transaction with this index in the history reads or writes. */
    private record Effect(long time, int index, boolean isRead) {}

    /** Returns a history in which transactions read up to {@code maxReadLead} before they write. */
    private static List<ListTransaction> history(int seed, int size, int maxReadLead) {
        Random random = new Random(seed);
        TransactionGenerator generator = new TransactionGenerator(random, 4, 200, 0);
        List<ListTransaction> history = new ArrayList<>();
        List<Effect> effects = new ArrayList<>();
        long[] ends = new long[CONNECTIONS];
        while (history.size() < size) {
            int connection = random.nextInt(CONNECTIONS);
            long start = ends[connection] + random.nextInt(10);
            long time = start;
            List<Request> pipeline = random.nextInt(3) == 0
                    ? generator.nextOnOneKey(random.nextInt(1, 4))
                    : Stream.generate(generator::next)
                            .limit(random.nextInt(1, 8))
                            .toList();
            ListTransaction.Position position =
                    new ListTransaction.Position(List.of("connection " + connection), history.size());
            boolean hasFailed = false;
            for (Request request : pipeline) {
                Outcome outcome = !hasFailed && random.nextInt(8) > 0
                        ? Outcome.COMMITTED
                        : random.nextBoolean() ? Outcome.ABORTED : Outcome.UNKNOWN;
                boolean isPlain = request.shape() == Shape.PLAIN_WRITE
                        || (request.shape() == Shape.SINGLE
                                && request.operations().getFirst() instanceof ListOperation.Delete
                                && random.nextBoolean());
                boolean hasEffect = outcome == Outcome.COMMITTED
                        || (outcome == Outcome.UNKNOWN && !hasFailed && random.nextBoolean());
                hasFailed = outcome != Outcome.COMMITTED;
                for (int count = !hasEffect ? 0 : isPlain ? random.nextInt(1, 4) : 1; count > 0; count--) {
                    time += random.nextInt(10);
                    long at = outcome == Outcome.UNKNOWN ? time + random.nextInt(100) : time;
                    effects.add(new Effect(at - random.nextInt(maxReadLead + 1), history.size(), true));
                    effects.add(new Effect(at, history.size(), false));
                }
                ends[connection] = Math.max(ends[connection], time + random.nextInt(random.nextBoolean() ? 2 : 30));
                history.add(new ListTransaction(
                        "T" + history.size(),
                        position,
                        request.operations(),
                        isPlain,
                        start,
                        ends[connection],
                        outcome));
            }
        }
        effects.sort(Comparator.comparingLong(Effect::time));
        run(effects, history);
        return history;
    }

    /** Runs the effects in order, and adds the results to the committed transactions. */
    private static void run(List<Effect> effects, List<ListTransaction> history) {
        Map<String, List<Long>> lists = new HashMap<>();
        for (Effect effect : effects) {
            ListTransaction transaction = history.get(effect.index());
            Map<String, List<Long>> changed = new HashMap<>();
            List<ListOperation> results = new ArrayList<>();
            for (ListOperation operation : transaction.operations()) {
                String key = operation.key();
                List<Long> list = changed.getOrDefault(key, lists.getOrDefault(key, List.of()));
                results.add(operation instanceof ListOperation.Read ? new ListOperation.Read(key, list) : operation);
                changed.put(
                        key,
                        switch (operation) {
                            case ListOperation.Read ignored -> list;
                            case ListOperation.Append append ->
                                Stream.concat(list.stream(), Stream.of(append.element()))
                                        .toList();
                            case ListOperation.Replace replace -> List.of(replace.element());
                            case ListOperation.Delete ignored -> List.of();
                        });
            }
            if (!effect.isRead()) {
                lists.putAll(changed);
            } else if (transaction.isCommitted()) {
                history.set(
                        effect.index(),
                        new ListTransaction(
                                transaction.name(),
                                transaction.position(),
                                results,
                                transaction.isRepeatable(),
                                transaction.startNanos(),
                                transaction.endNanos(),
                                transaction.outcome()));
            }
        }
    }
}
