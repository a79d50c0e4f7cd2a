package io.murmur.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.TypedValue;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Elements;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.ViewOperation.Opcode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Verifies the retries and the timing of operations on collection views. */
class ViewRulesTest {
    private static final Duration VISIBILITY = Duration.ofSeconds(4);
    private static final ViewOperation RECEIVE =
            ViewOperation.of(Opcode.QUEUE_RECEIVE, List.of(), 10, VISIBILITY.toMillis());

    @Test
    void retryThatStopsForMissingPagesIsAppliedOnce() {
        assertThat(incrementThroughColdNode(Mutant.NONE)).containsExactly(8L, 8L, 8L, 9L);
        assertThat(incrementThroughColdNode(ViewMutants.REPEAT_RETRIED_VIEW_OPERATION))
                .containsExactly(8L, 9L, 10L, 11L);
        assertThat(incrementThroughColdNode(ViewMutants.RECORD_POSTPONED_ATTEMPT))
                .containsExactly(0L, 0L, 0L, 8L);
    }

    /** Returns the results of a retry, its delayed first attempt, a retry after a crash, and a new increment. */
    private static List<Long> incrementThroughColdNode(Mutant mutant) {
        SingleKeyClient client = new SingleKeyClient(mutant);
        List<ViewElement> fields = elements(200);
        run(client, ViewOperation.of(Opcode.MAP_PUT, fields));
        client.advance(Duration.ofSeconds(5));
        TypedValue root = new TypedValue(TypedValue.Kind.PAGED_HASH, Objects.requireNonNull(client.read()));
        assertThat(StoredRoot.of(root).inlinePages()).isEmpty();

        ViewOperation increment = ViewOperation.of(Opcode.MAP_INCREMENT, List.of(fields.get(100)), 1);
        IdempotencyKey first = client.newOrigin();
        List<ClientReply.Result> results = new ArrayList<>();
        results.add(client.attempt(increment, first.asRetry()));
        results.add(client.attempt(increment, first));
        client.crashLastCoordinator();
        results.add(client.attempt(increment, first.asRetry()));
        results.add(client.attempt(increment, null));
        return results.stream().map(result -> ((Elements) result).number()).toList();
    }

    @Test
    void retriedReceiveReturnsTheSameMessagesAfterCoordinatorCrashed() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        run(client, send(15));
        IdempotencyKey origin = client.newOrigin();
        ClientReply.Result first = client.attempt(RECEIVE, origin);
        client.crashLastCoordinator();

        assertThat(client.attempt(RECEIVE, origin.asRetry()))
                .usingRecursiveComparison()
                .isEqualTo(first);
        assertThat(run(client, RECEIVE).elements()).hasSize(5);
    }

    @Test
    void redeliversReleasedAndTimedOutMessagesButNotExtendedOnes() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        run(client, send(3));
        List<ViewElement> messages = run(client, RECEIVE).elements();
        client.advance(VISIBILITY.dividedBy(2));
        assertThat(run(client, RECEIVE).elements()).isEmpty();

        run(client, ViewOperation.of(Opcode.QUEUE_EXTEND, messages.subList(0, 1)));
        run(client, ViewOperation.of(Opcode.QUEUE_RELEASE, messages.subList(2, 3)));
        assertRedelivered(client, messages.get(2));
        client.advance(VISIBILITY.dividedBy(2));
        assertRedelivered(client, messages.get(1));

        for (Opcode type : List.of(Opcode.QUEUE_EXTEND, Opcode.QUEUE_RELEASE, Opcode.QUEUE_ACKNOWLEDGE)) {
            assertThat(run(client, ViewOperation.of(type, messages.subList(1, 3)))
                            .number())
                    .isZero();
        }
        assertThat(run(client, ViewOperation.of(Opcode.QUEUE_ACKNOWLEDGE, messages))
                        .number())
                .isEqualTo(1);
    }

    private static void assertRedelivered(SingleKeyClient client, ViewElement message) {
        assertThat(run(client, RECEIVE).elements())
                .usingRecursiveComparison()
                .isEqualTo(List.of(new ViewElement(message.name(), message.value(), 2)));
    }

    @Test
    void completesChangesThatDependOnTheTimeAndStoreTheirPagesAhead() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        assertThat(run(client, send(300)).elements()).hasSize(300);
        assertThat(run(client, ViewOperation.of(Opcode.QUEUE_RECEIVE, List.of(), 30, 1))
                        .elements())
                .hasSize(30);
        client.apply(new AtomicOperation.GetAndRemove(), null);
        assertThat(run(client, ViewOperation.of(Opcode.MAP_PUT_EXPIRING, elements(600), 60_000))
                        .number())
                .isEqualTo(600);
    }

    @Test
    void messageSentThroughAnotherNodeWakesTheNextWaiterIfTheFirstDoesNotReceiveIt() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        ViewOperation await = ViewOperation.of(Opcode.QUEUE_AWAIT, List.of(), ViewOperation.MAX_WAIT_MILLIS, 1, 0);
        client.begin(await);
        client.begin(await);
        client.begin(await);
        client.advance(Duration.ofMillis(40));

        // The fourth request goes to the second node.
        assertThat(List.of(client.attempt(send(1), null), client.nextResult())).contains(Elements.of(1));
        assertThat(List.of(client.nextResult(), client.nextResult())).containsOnly(Elements.of(1));
    }

    @Test
    void eachMessageWakesOneWaiter() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        ViewOperation await = ViewOperation.of(Opcode.QUEUE_AWAIT, List.of(), 100, 1, 0);
        client.begin(await);
        client.begin(await);
        client.advance(Duration.ofMillis(40));
        client.begin(send(1));

        assertThat(List.of(client.nextResult(), client.nextResult())).contains(Elements.of(1));
        assertThat(client.nextResult()).isEqualTo(Elements.of(0));
    }

    @Test
    void waiterIsWokenWhenADelayOrAVisibilityTimeoutEnds() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        ViewOperation await = ViewOperation.of(Opcode.QUEUE_AWAIT, List.of(), 700, 400, 0);
        run(
                client,
                ViewOperation.of(Opcode.QUEUE_SEND_DELAYED, List.of(new ViewElement(new byte[0], new byte[1], 400))));
        assertThat(millisUntilAvailable(client, await)).isBetween(300L, 450L);

        run(client, RECEIVE);
        assertThat(millisUntilAvailable(client, await)).isBetween(300L, 450L);

        List<ViewElement> again = run(client, ViewOperation.of(Opcode.QUEUE_RECEIVE, List.of(), 1, 1))
                .elements();
        run(client, ViewOperation.of(Opcode.QUEUE_RELEASE_DELAYED, again, 600));
        assertThat(millisUntilAvailable(client, await)).isBetween(500L, 650L);
    }

    private static long millisUntilAvailable(SingleKeyClient client, ViewOperation await) {
        long startNanos = client.nowNanos();
        assertThat(run(client, await)).isEqualTo(Elements.of(1));
        return (client.nowNanos() - startNanos) / 1_000_000;
    }

    @Test
    void retriedPopReturnsTheSameElementsAfterCoordinatorCrashed() {
        for (List<Opcode> addAndPop :
                List.of(List.of(Opcode.LIST_ADD_LAST, Opcode.LIST_POP_LAST), List.of(Opcode.SET_ADD, Opcode.SET_POP))) {
            SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
            run(client, ViewOperation.of(addAndPop.getFirst(), elements(200)));
            Opcode type = addAndPop.getLast();
            ViewOperation pop = type == Opcode.SET_POP
                    ? ViewOperation.of(type, List.of(), 150, 1)
                    : ViewOperation.of(type, List.of(), 150);
            IdempotencyKey origin = client.newOrigin();
            ClientReply.Result first = client.attempt(pop, origin);
            client.crashLastCoordinator();

            assertThat(client.attempt(pop, origin.asRetry()))
                    .usingRecursiveComparison()
                    .isEqualTo(first);
            assertThat(run(client, pop).elements()).hasSize(50);
        }
    }

    @Test
    void retriedStoreOfACombinationIsAppliedOnce() {
        assertThat(sizeAfterLateRetryOfStore(Mutant.NONE)).isEqualTo(200);
        assertThat(sizeAfterLateRetryOfStore(ViewMutants.REPEAT_RETRIED_VIEW_OPERATION))
                .isZero();
    }

    /** Empties a set by storing its difference from itself, fills it again, and then retries the first change. */
    private static long sizeAfterLateRetryOfStore(Mutant mutant) {
        SingleKeyClient client = new SingleKeyClient(mutant);
        ViewOperation fill = ViewOperation.of(Opcode.SET_ADD, elements(200));
        ViewOperation store = ViewOperation.of(
                Opcode.SET_STORE,
                Collections.nCopies(2, ViewElement.named(SingleKeyClient.KEY.bytes())),
                ViewOperation.codeOf(ViewOperation.Combination.DIFFERENCE));
        run(client, fill);
        IdempotencyKey origin = client.newOrigin();
        assertThat(client.attempt(store, origin)).isInstanceOf(Elements.class);
        client.crashLastCoordinator();
        assertThat(run(client, fill).number()).isEqualTo(200);
        assertThat(client.attempt(store, origin.asRetry())).isInstanceOf(Elements.class);
        return run(client, ViewOperation.of(Opcode.SET_SIZE, List.of())).number();
    }

    @Test
    void onlyOneOfTwoConditionalChangesOfAFieldIsApplied() {
        assertThat(replaceTwice(Mutant.NONE)).containsExactlyInAnyOrder(0L, 1L);
        assertThat(replaceTwice(ViewMutants.IGNORE_EXPECTED_FIELD_VALUE)).containsExactly(1L, 1L);
    }

    /** Returns the results of two concurrent changes, through different nodes, that expect the same value. */
    private static List<Long> replaceTwice(Mutant mutant) {
        SingleKeyClient client = new SingleKeyClient(mutant);
        List<ViewElement> fields = elements(200);
        run(client, ViewOperation.of(Opcode.MAP_PUT, fields));
        ViewElement expected = fields.get(100);
        ViewOperation replace = ViewOperation.of(
                Opcode.MAP_EXCHANGE,
                List.of(new ViewElement(expected.name(), new byte[0], 0), expected),
                ViewOperation.codeOf(ViewOperation.FieldCondition.EQUAL),
                AtomicOperation.TTL_KEEP);
        client.advance(Duration.ofSeconds(1));
        run(client, ViewOperation.of(Opcode.MAP_SIZE, List.of()));
        client.begin(replace);
        return List.of(run(client, replace).number(), ((Elements) client.nextResult()).number());
    }

    @Test
    void waitingClientThatNeverReturnsTakesNoListElement() {
        assertThat(sizeAfterTwoWaits(Mutant.NONE)).isEqualTo(1);
        assertThat(sizeAfterTwoWaits(ViewMutants.POP_FOR_WAITING_CLIENT)).isZero();
    }

    /** Returns the size of a list of one element, after two clients have waited without requesting the element. */
    private static long sizeAfterTwoWaits(Mutant mutant) {
        SingleKeyClient client = new SingleKeyClient(mutant);
        run(client, ViewOperation.of(Opcode.LIST_ADD_LAST, elements(1)));
        ViewOperation await = ViewOperation.of(Opcode.LIST_AWAIT, List.of(), ViewOperation.MAX_WAIT_MILLIS, 0);
        client.begin(await);
        client.begin(await);
        List<ClientReply.Result> results = List.of(client.nextResult(), client.nextResult());
        long size = run(client, ViewOperation.of(Opcode.LIST_SIZE, List.of())).number();
        assertThat(results)
                .as("an element that stays wakes both clients")
                .matches(all -> size == 0 || all.equals(List.of(Elements.of(1), Elements.of(1))));
        return size;
    }

    /** Returns elements with distinct names and the value 7. */
    private static List<ViewElement> elements(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new ViewElement(ByteBuffer.allocate(40).putInt(i).array(), new byte[] {'7'}, 0))
                .toList();
    }

    @Test
    void arbitraryArgumentsSucceedOrAreBadRequests() {
        SingleKeyClient client = new SingleKeyClient(Mutant.NONE);
        Random random = new Random(1);
        long[] numbers = {
            0, 1, 1, 5, 5, -1, Long.MAX_VALUE, Long.MIN_VALUE, Double.doubleToLongBits(Double.POSITIVE_INFINITY)
        };
        for (ViewOperation.Structure structure : ViewOperation.Structure.values()) {
            client.apply(new AtomicOperation.GetAndRemove(), null);
            List<Opcode> types = Stream.of(Opcode.values())
                    .filter(type -> type.structure() == structure)
                    .toList();
            for (int i = 0; i < 20 * types.size(); i++) {
                Opcode type = types.get(i % types.size());
                List<ViewElement> elements = random.ints(random.nextInt(3), 0, numbers.length)
                        .mapToObj(n -> new ViewElement(
                                new byte[8 * random.nextInt(8)], n == 0 ? null : new byte[n], numbers[n]))
                        .toList();
                long[] parameters = random.ints(type.parameterCount(), 0, numbers.length)
                        .mapToLong(n -> numbers[n])
                        .toArray();
                if (client.attempt(ViewOperation.of(type, elements, parameters), null)
                        instanceof ClientReply.Failed failed) {
                    assertThat(failed.failure()).as("%s", type).isInstanceOf(Failure.BadRequest.class);
                }
            }
        }
    }

    private static ViewOperation send(int count) {
        return ViewOperation.of(
                Opcode.QUEUE_SEND, Collections.nCopies(count, new ViewElement(new byte[0], new byte[100], 0)));
    }

    private static Elements run(SingleKeyClient client, ViewOperation operation) {
        ClientReply.Result result = client.attempt(operation, null);
        assertThat(result).isInstanceOf(Elements.class);
        return (Elements) result;
    }
}
