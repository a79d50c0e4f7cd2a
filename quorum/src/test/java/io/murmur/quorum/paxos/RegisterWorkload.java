package io.murmur.quorum.paxos;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.FaultyNodes;
import io.murmur.quorum.ShardTestBench;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A linearizability workload for one key: concurrent atomic appends, plain writes and reads through all nodes of a
 * faulty cluster.
 *
 * <p>The value is a list of words. Each append adds a unique word and returns the previous list, so the results reveal
 * the order of operations, and any lost or duplicated update.
 */
final class RegisterWorkload extends FaultyNodes {

    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(1);

    /** One operation of the history and its outcome. */
    static final class Call {
        final String word;
        final boolean isPlain;
        final long started;
        long ended = Long.MAX_VALUE;
        /** The earliest end of a successful operation whose resulting value contains this word. */
        long firstSeen = Long.MAX_VALUE;
        /** The value that the operation observed; null until it succeeds. */
        @Nullable
        List<String> seen;

        @Nullable
        Version version;

        @Nullable
        Failure failure;

        Call(String word, boolean isPlain, long started) {
            this.word = word;
            this.isPlain = isPlain;
            this.started = started;
        }

        boolean isRead() {
            return word.isEmpty();
        }

        boolean isDone() {
            return ended != Long.MAX_VALUE && failure == null;
        }

        /** Returns the key's value immediately after this operation. */
        List<String> valueAfter() {
            List<String> valueAfter = new ArrayList<>(isPlain ? List.of() : Objects.requireNonNull(seen));
            if (!isRead()) {
                valueAfter.add(word);
            }
            return valueAfter;
        }

        @Override
        public String toString() {
            return (isPlain ? "put " : isRead() ? "read " : "add ") + word + " of " + seen + " " + started + ".."
                    + ended + " " + version + (failure == null ? "" : " " + failure);
        }
    }

    final List<Call> calls = new ArrayList<>();

    /** Whether to add QUORUM reads, and bursts of concurrent operations on one node. */
    boolean isBursty;

    /**
     * Whether puts are plain writes at TWO, which take effect twice if they are restamped. Otherwise they use QUORUM.
     */
    boolean hasPlainWrites;

    private final double plainShare;
    private long logicalTime;
    private int pending;

    /**
     * @param faultRate the probability that a message is subject to loss or duplication, 0 to 1
     * @param plainShare the fraction of operations that are plain writes, 0 to 1
     */
    RegisterWorkload(long seed, double faultRate, double plainShare) {
        super(seed, faultRate);
        this.plainShare = plainShare;
    }

    @Override
    public void run(int steps, boolean withCrashes) {
        super.run(steps, withCrashes);
        assertThat(coordinators).isEmpty();
    }

    @Override
    public void onCrash(Node node) {
        pending -= (int) calls.stream()
                .filter(call -> call.ended == Long.MAX_VALUE && coordinators.get(call) == node)
                .count();
        calls.stream().filter(call -> coordinators.get(call) == node).forEach(coordinators::remove);
    }

    private final Map<Call, Node> coordinators = new HashMap<>();

    @Override
    public void submitRequests() {
        for (int count = isBursty ? random.nextInt(4) : 1; count > 0; count--) {
            submitOne();
        }
    }

    private void submitOne() {
        Node node =
                isBursty && random.nextInt(3) > 0 ? nodes.values().iterator().next() : randomNode();
        if (node.isDown || pending >= (isBursty ? 12 : 5)) {
            return;
        }
        pending++;
        int number = calls.size();
        long deadline = time.nanos() + OPERATION_TIMEOUT.toNanos();
        double chance = random.nextDouble();
        if (chance < plainShare) {
            Call call = start("put" + number, true, node);
            ClientRequest put = new ClientRequest.Put(
                    number,
                    1,
                    deadline,
                    ShardTestBench.KEY,
                    TypedValue.string(ShardTestBench.bytes(call.word)),
                    0,
                    hasPlainWrites ? Consistency.TWO : Consistency.QUORUM);
            node.shard.coordinate(put, reply -> {
                ClientReply.Result result = ((ClientReply.One) reply).result();
                if (result instanceof ClientReply.Written written) {
                    call.version = written.version();
                }
                end(call, result instanceof ClientReply.Failed failed ? failed.failure() : null);
            });
        } else if (chance < plainShare + (1 - plainShare) / (isBursty ? 1.5 : 3)) {
            Call call = start("", false, node);
            Consistency level = isBursty && random.nextInt(4) > 0 ? Consistency.QUORUM : Consistency.SERIAL;
            node.shard.coordinate(new ClientRequest.Get(number, 1, deadline, ShardTestBench.KEY, level), reply -> {
                ClientReply.Result result = ((ClientReply.One) reply).result();
                if (result instanceof ClientReply.Value value) {
                    call.seen = words(value.cell());
                    call.version = value.seen();
                }
                end(call, result instanceof ClientReply.Failed failed ? failed.failure() : null);
            });
        } else {
            Call call = start("add" + number, false, node);
            UpdateFunction<List<String>> add = (current, now) -> {
                List<String> before = words(current);
                List<String> after = new ArrayList<>(before);
                after.add(call.word);
                return new UpdateFunction.Update.Put<>(
                        TypedValue.string(ShardTestBench.bytes(String.join(" ", after))), Cell.NEVER, before);
            };
            node.shard.update(ShardTestBench.KEY, deadline, add, outcome -> {
                switch (outcome) {
                    case CasOutcome.Done<List<String>> done -> {
                        call.seen = done.result();
                        call.version = done.version();
                        end(call, null);
                    }
                    case CasOutcome.Failed<List<String>> failed -> end(call, failed.failure());
                }
            });
        }
    }

    private static List<String> words(Cell.@Nullable Live cell) {
        String text = cell == null ? "" : new String(cell.bytes(), StandardCharsets.UTF_8);
        return text.isEmpty() ? List.of() : Arrays.asList(text.split(" "));
    }

    private Call start(String word, boolean isPlain, Node node) {
        Call call = new Call(word, isPlain, logicalTime++);
        calls.add(call);
        coordinators.put(call, node);
        return call;
    }

    private void end(Call call, @Nullable Failure failure) {
        if (coordinators.remove(call) == null) {
            return;
        }
        pending--;
        call.failure = failure;
        call.ended = logicalTime++;
    }

    /** Checks that the successful operations are linearizable, by both their observed values and their versions. */
    void check() {
        List<Call> done = calls.stream().filter(Call::isDone).toList();
        if (!hasPlainWrites) {
            assertThat(done.stream()
                            .filter(call -> !call.isPlain && !call.isRead())
                            .map(call -> call.seen))
                    .as("the values that appends have extended")
                    .doesNotHaveDuplicates();
        }
        for (Call one : done) {
            one.valueAfter().stream()
                    .map(this::byWord)
                    .forEach(writer -> writer.firstSeen = Math.min(writer.firstSeen, one.ended));
        }
        for (Call one : done) {
            List<String> valueAfter = one.valueAfter();
            assertThat(valueAfter).as("%s", one).doesNotHaveDuplicates();
            for (String word : valueAfter) {
                Call other = byWord(word);
                assertThat(other.failure == null || other.failure.effect() == Failure.Effect.UNKNOWN)
                        .as("%s sees %s", one, other)
                        .isTrue();
                assertThat(other.started).as("%s sees %s", one, other).isLessThan(one.ended);
            }
            for (Call other : done) {
                if (other.ended < one.started) {
                    checkOrder(other, one);
                }
            }
        }
    }

    private Call byWord(String word) {
        for (Call call : calls) {
            if (call.word.equals(word)) {
                return call;
            }
        }
        throw new AssertionError("no operation wrote " + word);
    }

    /** Checks that the later operation saw the earlier one's value or a successor of it. */
    private void checkOrder(Call earlier, Call later) {
        Supplier<String> both = () -> earlier + ", then " + later;
        if (earlier.version != null) {
            assertThat(later.version).as(both).isNotNull();
            if (later.isRead()) {
                assertThat(later.version).as(both).isGreaterThanOrEqualTo(earlier.version);
            } else {
                assertThat(later.version).as(both).isGreaterThan(earlier.version);
            }
        }
        if (later.isPlain) {
            return;
        }
        List<String> before = earlier.valueAfter();
        List<String> seen = Objects.requireNonNull(later.seen);
        boolean extendsEarlier =
                seen.size() >= before.size() && seen.subList(0, before.size()).equals(before);
        if (!extendsEarlier) {
            // The value must then derive from a put that took effect after the earlier operation.
            assertThat(seen).as(both).isNotEmpty();
            Call base = byWord(seen.get(0));
            assertThat(base.isPlain).as(both).isTrue();
            if (hasPlainWrites) {
                assertThat(base.ended).as(both).isGreaterThan(earlier.started);
                return;
            }
            assertThat(before).as(both).doesNotContain(base.word);
            assertThat(base.firstSeen).as(both).isGreaterThan(earlier.started);
        }
    }
}
