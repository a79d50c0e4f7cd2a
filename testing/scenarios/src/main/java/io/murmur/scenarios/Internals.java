package io.murmur.scenarios;

import io.murmur.cluster.message.PeerCalls;
import java.lang.reflect.Field;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fields and methods of production classes that mutants find by name. This is the last resort for a rule that no
 * change of a message or an interface can disable. If a member no longer exists, this class fails to initialize, and
 * so does every test that looks up a mutant.
 */
final class Internals {

    static final Class<? extends PeerCalls.ReplyHandler> PROPOSER =
            type("quorum.paxos.CasProposer").asSubclass(PeerCalls.ReplyHandler.class);
    static final Class<? extends PeerCalls.ReplyHandler> TRANSACTION =
            type("quorum.transaction.Transaction").asSubclass(PeerCalls.ReplyHandler.class);

    static final PrivateField MAY_TRANSFER = field("quorum.transaction.Transaction", "mayTransfer");
    static final PrivateField EXECUTION_TICKS = field("quorum.transaction.Transaction", "executionTicks");
    static final PrivateField BATCH = field("quorum.transaction.Transaction", "batch");
    static final PrivateField ROUND = field("quorum.transaction.Transaction", "round");
    static final PrivateField CALLS = field("quorum.transaction.TransactionBatch", "calls");
    static final PrivateField GROUP_KEY = field("quorum.transaction.TransactionCall", "groupKey");
    static final PrivateField IN_FLIGHT = field("quorum.transaction.Round", "inFlight");
    static final PrivateField BYTES_IN_FLIGHT = field("quorum.transaction.Round", "bytesInFlight");
    static final PrivateField ROUND_TICKS = field("quorum.transaction.Round", "ticks");
    static final PrivateField BYTES_OF_KEY = field("quorum.transaction.Round$Votes", "bytes");
    static final PrivateField OPERATION_QUEUE = field("quorum.paxos.CasProposer", "queue");
    static final PrivateField LATE_ARRIVALS = field("quorum.paxos.CasQueue", "lateArrivals");
    static final PrivateField HYBRID_CLOCK = field("quorum.call.CallTimes", "hybridClock");

    static final PrivateField PEER_GATE = field("engine.Engine", "gate");
    static final PrivateField EXCLUDED_PEERS = field("engine.PeerGate", "excluded");
    static final PrivateField ROLLBACK_DETECTOR = field("engine.Engine", "rollbacks");
    static final PrivateField IS_ABSTAINING = field("engine.RollbackDetector", "isAbstaining");
    static final PrivateField SAVED_PROGRESS = field("engine.RollbackDetector", "saved");
    static final PrivateField OWN_GENERATION = field("engine.PeerProgressFile$Content", "generation");
    static final PrivateField PROGRESS_OF_PEERS = field("engine.PeerProgressFile$Content", "peers");

    static final Caller RESERVE_KEY = method("quorum.replica.KeyLocks", "reserve");
    static final Caller PAUSE_PROPOSER = method("quorum.paxos.CasProposer", "pause");
    static final Caller COMPLETE_BATCH = method("quorum.paxos.CasProposer", "complete");
    static final Caller ON_PROPOSAL_LOST = method("datatypes.page.PageFlusher", "onProposalLost");

    private Internals() {}

    /** A field that a mutant reads or overwrites. */
    record PrivateField(Field field) {
        Object get(Object owner) {
            return find(owner).orElseThrow();
        }

        Optional<Object> find(Object owner) {
            try {
                return Optional.ofNullable(field.get(owner));
            } catch (IllegalAccessException e) {
                throw new IllegalStateException(e);
            }
        }

        void set(Object owner, @Nullable Object value) {
            try {
                field.set(owner, value);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /** A method for which a mutant's clock or timer behaves differently. */
    record Caller(String className, String name) {
        /** Returns whether this method has called the current one, through {@code depth} calls (1 is directly). */
        boolean isAtDepth(int depth) {
            return StackWalker.getInstance()
                    .walk(frames -> frames.skip(1L + depth)
                            .limit(1)
                            .anyMatch(frame -> frame.getClassName().equals(className)
                                    && frame.getMethodName().equals(name)));
        }
    }

    private static PrivateField field(String owner, String name) {
        try {
            Field field = type(owner).getDeclaredField(name);
            field.setAccessible(true);
            return new PrivateField(field);
        } catch (NoSuchFieldException e) {
            throw missing(owner + "." + name);
        }
    }

    private static Caller method(String owner, String name) {
        Class<?> type = type(owner);
        if (Stream.of(type.getDeclaredMethods()).noneMatch(it -> it.getName().equals(name))) {
            throw missing(owner + "." + name);
        }
        return new Caller(type.getName(), name);
    }

    private static Class<?> type(String name) {
        try {
            return Class.forName("io.murmur." + name);
        } catch (ClassNotFoundException e) {
            throw missing(name);
        }
    }

    private static IllegalStateException missing(String name) {
        return new IllegalStateException(name + " no longer exists; update Internals and the mutants that use it");
    }
}
