package io.murmur.scenarios;

import static io.murmur.scenarios.Mutations.droppingWrites;
import static io.murmur.scenarios.Mutations.onClientRequest;

import io.murmur.model.Cell;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.ViewElement;
import io.murmur.protocol.ViewOperation;
import io.murmur.protocol.wire.ViewCodec;
import io.murmur.simulation.QueueWorkload;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Mutants of collection views and queues. */
final class ViewMutants {

    /** Every attempt of an operation on a collection view is applied. */
    static final Mutant REPEAT_RETRIED_VIEW_OPERATION = new Mutant(
            "ViewRulesTest#retryThatStopsForMissingPagesIsAppliedOnce",
            onClientRequest(ClientRequest.View.class, it -> rewritten(it, it.operation(), null)));

    /** A conditional change of a field checks only that the field exists. */
    static final Mutant IGNORE_EXPECTED_FIELD_VALUE = new Mutant(
            "ViewRulesTest#onlyOneOfTwoConditionalChangesOfAFieldIsApplied",
            onView(
                    ViewOperation.Opcode.MAP_EXCHANGE,
                    it -> ViewOperation.of(
                            it.type(),
                            it.elements(),
                            ViewOperation.codeOf(ViewOperation.FieldCondition.PRESENT),
                            it.parameters().getLast())));

    /** A long poll for a list removes an element for its client, which may have died. */
    static final Mutant POP_FOR_WAITING_CLIENT = new Mutant(
            "ViewRulesTest#waitingClientThatNeverReturnsTakesNoListElement",
            onView(
                    ViewOperation.Opcode.LIST_AWAIT,
                    it -> ViewOperation.of(ViewOperation.Opcode.LIST_POP_FIRST, List.of(), 1)));

    /** A client loses its place whenever it renews its long poll. */
    static final Mutant FORGET_TIME_WAITED = new Mutant(
            "FairWaitingTest#slowClientGetsItsTurns",
            onView(
                    ViewOperation.Opcode.LIST_AWAIT,
                    it -> ViewOperation.of(it.type(), List.of(), it.parameters().getFirst(), 0)));

    /** The reply to a pop does not report the waiters, so that the client's next call overtakes them. */
    static final Mutant OMIT_WAITERS_FROM_POP = new Mutant("FairWaitingTest#slowClientGetsItsTurns", new Mutation() {
        @Override
        ClientReply mutateClientReply(ClientReply reply) {
            return reply instanceof ClientReply.One one
                            && one.result() instanceof ClientReply.Elements taken
                            && !taken.elements().isEmpty()
                    ? new ClientReply.One(one.id(), one.epoch(), ClientReply.Elements.of(0, taken.elements()))
                    : reply;
        }
    });

    /** A retry that stops for missing pages is recorded as applied, so that it can never complete. */
    static final Mutant RECORD_POSTPONED_ATTEMPT =
            new Mutant("ViewRulesTest#retryThatStopsForMissingPagesIsAppliedOnce", new Mutation() {
                @Override
                <R> UpdateFunction<R> mutatePagedChange(UpdateFunction<R> function) {
                    return new UpdateFunction.OfCell<>() {
                        @Override
                        public Update<R> applyToCell(Cell current, long wallMillis) {
                            return function.applyToCell(current, wallMillis);
                        }

                        @Override
                        public byte @Nullable [] encodeResult(R result) {
                            return function.isFinal(result)
                                    ? function.encodeResult(result)
                                    : ViewCodec.encodeResult(ClientReply.Elements.of(0));
                        }

                        @Override
                        public R decodeResult(byte @Nullable [] encoded) {
                            return function.decodeResult(encoded);
                        }
                    };
                }
            });

    /** An acknowledgement also matches the next delivery of its message. */
    static final Mutant ACCEPT_STALE_ACKNOWLEDGEMENT =
            new Mutant(Scenario.QUEUES, onView(ViewOperation.Opcode.QUEUE_ACKNOWLEDGE, it -> {
                ViewElement receipt = it.elements().getFirst();
                ViewElement next = new ViewElement(receipt.name(), null, receipt.number() + 1);
                return ViewOperation.of(it.type(), List.of(receipt, next));
            }));

    /** A message that is sent with a delay is due immediately. */
    static final Mutant IGNORE_SEND_DELAY = new Mutant(
            Scenario.QUEUES,
            onView(
                    ViewOperation.Opcode.QUEUE_SEND_DELAYED,
                    it -> ViewOperation.of(ViewOperation.Opcode.QUEUE_SEND, it.elements())));

    /** A message that is released with a delay returns after the visibility timeout instead. */
    static final Mutant IGNORE_RELEASE_DELAY = new Mutant(
            Scenario.QUEUES,
            onView(
                    ViewOperation.Opcode.QUEUE_RELEASE_DELAYED,
                    it -> ViewOperation.of(ViewOperation.Opcode.QUEUE_EXTEND, it.elements())));

    /** A dead letter also stays in its queue. */
    static final Mutant COPY_DEAD_LETTER = new Mutant(Scenario.QUEUES, droppingWrites(QueueWorkload.QUEUE::equals));

    /** A dead letter leaves its queue, but does not reach the other. */
    static final Mutant DROP_DEAD_LETTER =
            new Mutant(Scenario.QUEUES, droppingWrites(QueueWorkload.DEAD_LETTERS::equals));

    private ViewMutants() {}

    /** Changes the requests for one operation of a collection view. */
    private static Mutation onView(ViewOperation.Opcode type, UnaryOperator<ViewOperation> change) {
        return onClientRequest(
                ClientRequest.View.class,
                it -> it.operation().type() == type ? rewritten(it, change.apply(it.operation()), it.origin()) : it);
    }

    private static ClientRequest rewritten(
            ClientRequest.View view, ViewOperation operation, @Nullable IdempotencyKey origin) {
        return new ClientRequest.View(
                view.id(),
                view.epoch(),
                view.deadlineNanos(),
                view.key(),
                operation,
                view.timeToLiveMillis(),
                view.level(),
                origin);
    }
}
