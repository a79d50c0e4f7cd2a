package io.murmur.scenarios;

import io.murmur.cluster.message.PeerCalls;
import io.murmur.cluster.message.TransactionMessage;
import io.murmur.quorum.call.CallContext;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Disables one rule of transactions, for a {@link Mutant}. These rules depend on no message or timer that a mutant
 * could intercept, so this class changes private fields.
 */
enum TransactionMutator {
    /** The keys in flight do not count. */
    UNCOUNTED_KEYS {
        @Override
        void mutateRound(Object round) throws ReflectiveOperationException {
            Set<Object> uncounted = new LinkedHashSet<>((Collection<?>) get(round, "inFlight")) {
                private static final long serialVersionUID = 1;

                @Override
                public int size() {
                    return 0;
                }
            };
            field(round, "inFlight").set(round, uncounted);
        }
    },

    /** The bytes in flight do not count. */
    UNCOUNTED_BYTES {
        @Override
        void mutateRound(Object round) throws ReflectiveOperationException {
            field(round, "bytesInFlight").set(round, 0L);
            for (Object votes : (Collection<?>) get(round, "inFlight")) {
                field(votes, "bytes").set(votes, 0);
            }
        }
    },

    /** Every tick counts as idle, because the renewal that precedes it resets the number of ticks. */
    UNSCALED_TICKS {
        @Override
        void mutateRound(Object round) throws ReflectiveOperationException {
            field(round, "ticks").set(round, -1L);
        }
    },

    /** A restart is forgotten. */
    ALWAYS_FIRST_ATTEMPT {
        @Override
        void mutate(Object transaction) throws ReflectiveOperationException {
            field(transaction, "mayTransfer").set(transaction, true);
        }
    },

    /** The time that the recipient of a transfer takes does not count. */
    UNTIMED_RECIPIENT {
        @Override
        void mutate(Object transaction) throws ReflectiveOperationException {
            field(transaction, "executionTicks").set(transaction, 0);
        }
    },

    /** The requests of a group appear to have a common key. */
    UNMARKED_GROUPS {
        @Override
        void mutate(Object transaction) throws ReflectiveOperationException {
            for (Object call : (Collection<?>) get(get(transaction, "batch"), "calls")) {
                field(call, "isGrouped").set(call, false);
            }
        }
    };

    void mutate(Object transaction) throws ReflectiveOperationException {
        Object round = field(transaction, "round").get(transaction);
        if (round != null) {
            mutateRound(round);
        }
    }

    void mutateRound(Object round) throws ReflectiveOperationException {}

    /** Returns an environment that mutates all transactions whenever the node sends a message of one. */
    NodeEnvironment applyTo(NodeEnvironment environment, SimulatedProcess process) {
        return environment.withNetwork((to, message) -> {
            if (message instanceof TransactionMessage) {
                try {
                    mutateAll((MurmurProcess) process);
                } catch (ReflectiveOperationException e) {
                    throw new IllegalStateException("a field has changed; update TransactionMutator", e);
                }
            }
            environment.network().send(to, message);
        });
    }

    private void mutateAll(MurmurProcess process) throws ReflectiveOperationException {
        Class<? extends PeerCalls.ReplyHandler> type =
                Class.forName("io.murmur.quorum.transaction.Transaction").asSubclass(PeerCalls.ReplyHandler.class);
        CallContext context =
                (CallContext) get(process.engine().shards().getFirst().quorum(), "context");
        List<Object> transactions = new ArrayList<>();
        context.calls().forEach(type, transactions::add);
        for (Object transaction : transactions) {
            mutate(transaction);
        }
    }

    private static Object get(Object owner, String name) throws ReflectiveOperationException {
        return field(owner, name).get(owner);
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
