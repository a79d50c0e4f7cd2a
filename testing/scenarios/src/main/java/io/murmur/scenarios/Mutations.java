package io.murmur.scenarios;

import io.murmur.engine.Engine;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.TransactionMessage.Contention;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.protocol.Message;
import io.murmur.quorum.call.CallContext;
import io.murmur.simulation.Envelopes;
import io.murmur.simulation.NodeEnvironment;
import io.murmur.simulation.SimulatedProcess;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Disk;
import io.murmur.spi.Requester;
import io.murmur.spi.RingSource;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.UpdateFunction;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Creates the {@link Mutation}s and altered components that the mutants of several protocols share. */
final class Mutations {

    private Mutations() {}

    /** Changes the client requests of one type before the coordinator receives them. */
    static <T extends ClientRequest> Mutation onClientRequest(Class<T> type, Function<T, ClientRequest> change) {
        return onClientRequest(type, (request, environment) -> change.apply(request));
    }

    static <T extends ClientRequest> Mutation onClientRequest(
            Class<T> type, BiFunction<T, NodeEnvironment, ClientRequest> change) {
        return new Mutation() {
            @Override
            ClientRequest mutateClientRequest(ClientRequest request, NodeEnvironment environment) {
                return type.isInstance(request) ? change.apply(type.cast(request), environment) : request;
            }
        };
    }

    /** Changes the messages of one type that the node sends. */
    static <T extends Message> Mutation onSent(Class<T> type, Function<T, Message> change) {
        return new Mutation() {
            @Override
            Message mutateSentMessage(Message message) {
                return type.isInstance(message) ? change.apply(type.cast(message)) : message;
            }
        };
    }

    /** Replaces the atomic operations of one type that a transaction or the page store runs. */
    static <T extends UpdateFunction<?>> Mutation onStep(Class<T> type, Function<T, UpdateFunction<?>> change) {
        return new Mutation() {
            @Override
            UpdateFunction<?> mutateStep(UpdateFunction<?> step) {
                return type.isInstance(step) ? change.apply(type.cast(step)) : step;
            }
        };
    }

    /** Changes the proposals that a replica receives. */
    static Mutation onAccept(UnaryOperator<PeerRequest.Accept> change) {
        return new Mutation() {
            @Override
            PeerRequest mutatePeerRequest(PeerRequest request, RingSource rings) {
                return request instanceof PeerRequest.Accept accept ? change.apply(accept) : request;
            }
        };
    }

    /** Changes a replica's replies to coordinators. */
    static Mutation onPeerReply(BiFunction<PeerRequest, PeerReply, PeerReply> change) {
        return new Mutation() {
            @Override
            void mutatePeerReply(PeerRequest request, PeerReply reply, Storage storage, Consumer<PeerReply> callback) {
                callback.accept(change.apply(request, reply));
            }
        };
    }

    static Mutation onStorage(UnaryOperator<Storage> change) {
        return new Mutation() {
            @Override
            Storage mutateStorage(Storage storage) {
                return change.apply(storage);
            }
        };
    }

    static Mutation onRequester(UnaryOperator<Requester> change) {
        return new Mutation() {
            @Override
            Requester mutateRequester(Requester requester) {
                return change.apply(requester);
            }
        };
    }

    static Mutation onDisk(UnaryOperator<Disk> change) {
        return new Mutation() {
            @Override
            NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                return environment.withDisk(change.apply(environment.disk()));
            }
        };
    }

    /** Calls {@code listener} with each {@linkplain Envelopes part} of a message that the node has sent. */
    static Mutation afterSending(BiConsumer<Outbound, Message> listener) {
        return onNetwork(peer -> {
            peer.send(peer.message());
            Envelopes.parts(peer.message()).forEach(part -> listener.accept(peer, part));
        });
    }

    /** Drops the matching {@linkplain Envelopes parts} of the messages that the node sends. */
    static Mutation dropping(BiPredicate<Outbound, Message> isDropped) {
        return onNetwork(peer -> Envelopes.filter(peer.message(), part -> !isDropped.test(peer, part))
                .forEach(peer::send));
    }

    private static Mutation onNetwork(Consumer<Outbound> sender) {
        return new Mutation() {
            @Override
            NodeEnvironment mutateEnvironment(NodeEnvironment environment, SimulatedProcess process) {
                return environment.withNetwork(
                        (to, message) -> sender.accept(new Outbound(environment, process, to, message)));
            }
        };
    }

    static Mutation onInbox(BiFunction<Engine, NodeEnvironment, TransactionInbox> factory) {
        return new Mutation() {
            @Override
            TransactionInbox newInbox(Engine engine, NodeEnvironment environment) {
                return factory.apply(engine, environment);
            }
        };
    }

    /** Ignores a transaction's writes to the matching keys. */
    static Mutation droppingWrites(Predicate<Key> isDropped) {
        return new Mutation() {
            @Override
            <R> TransactionFunction<R> mutateTransaction(TransactionFunction<R> function) {
                return view -> function.run(new AlteredView(view) {
                    @Override
                    public void put(Key key, Cell cell) {
                        if (!isDropped.test(key)) {
                            super.put(key, cell);
                        }
                    }
                });
            }
        };
    }

    /** Makes the coordinator of a transaction mistake one kind of contention for another. */
    static Mutation mistaking(Contention actual, Contention assumed) {
        return onInbox((engine, environment) -> new TransactionInbox(engine) {
            @Override
            Contention contention(Contention reported) {
                return reported == actual ? assumed : reported;
            }
        });
    }

    /** Changes the origin of each put that has one. */
    static Mutation onPutOrigin(UnaryOperator<IdempotencyKey> change) {
        return onClientRequest(
                ClientRequest.Put.class,
                put -> put.origin() == null ? put : withLevelAndOrigin(put, put.level(), change.apply(put.origin())));
    }

    static CellObserver reporting(CellObserver observer, CellChange replacement) {
        return new CellObserver() {
            @Override
            public void changed(Key key, @Nullable CellView previous, Cell now) {
                replacement.changed(key, previous, now);
            }

            @Override
            public void overwritten(Key key, Cell written, boolean isVisible) {
                observer.overwritten(key, written, isVisible);
            }

            @Override
            public void changed(int firstSlot, int lastSlot) {
                observer.changed(firstSlot, lastSlot);
            }
        };
    }

    /** Returns a step that ignores the value of its key. */
    static <R> UpdateFunction<R> onAbsentKey(UpdateFunction<R> step) {
        return (current, wallMillis) -> step.apply(null, wallMillis);
    }

    static ClientRequest withLevelAndOrigin(
            ClientRequest.Put put, @Nullable Consistency level, @Nullable IdempotencyKey origin) {
        return new ClientRequest.Put(
                put.id(),
                put.epoch(),
                put.deadlineNanos(),
                put.key(),
                put.value(),
                put.timeToLiveMillis(),
                level,
                put.sloppy(),
                put.traced(),
                origin,
                put.tags());
    }

    /** Returns a storage that restamps a value above the stored version, if that version matches. */
    static Storage revivingWrites(Storage storage, BiPredicate<Key, Version> isOverridden) {
        return new AlteredStorage(storage) {
            @Override
            public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
                storage.write(key, cell, durability, outcome -> {
                    if (cell instanceof Cell.Live live
                            && outcome instanceof WriteOutcome.Stored held
                            && isOverridden.test(key, held.cell().version())) {
                        Version above = new Version(
                                held.cell().version().timestamp() + 1,
                                cell.version().node());
                        storage.write(
                                key,
                                new Cell.Live(above, live.expiresAtMillis(), live.value()),
                                durability,
                                ignored -> callback.accept(new WriteOutcome.Stored(cell)));
                    } else {
                        callback.accept(outcome);
                    }
                });
            }
        };
    }

    /** Returns a storage that reports the matching cells as absent. */
    static Storage hidingCells(Storage storage, BiPredicate<Key, Cell> isHidden) {
        return new AlteredStorage(storage) {
            @Override
            public void read(Key key, Consumer<ReadOutcome> callback) {
                storage.read(
                        key,
                        outcome -> callback.accept(
                                outcome instanceof ReadOutcome.Found found
                                                && found.cell() != null
                                                && isHidden.test(key, found.cell())
                                        ? ReadOutcome.Found.NOTHING
                                        : outcome));
            }
        };
    }

    static CallContext contextOf(SimulatedProcess process) {
        return ((MurmurProcess) process).engine().shards().getFirst().quorum().context();
    }

    /** Replaces {@link CellObserver#changed(Key, Cell, Cell)}. */
    interface CellChange {
        void changed(Key key, @Nullable CellView previous, Cell now);
    }

    /** A message that a node sends, and its connection. */
    record Outbound(NodeEnvironment environment, SimulatedProcess process, NodeId to, Message message) {
        private void send(Message sent) {
            environment.network().send(to, sent);
        }

        boolean isOfTransaction() {
            return Envelopes.isOfTransaction(message);
        }

        /** Delivers a reply that the peer has not sent. */
        void forgeReply(Message reply) {
            environment.shard().execute(() -> process.receive(to, Envelopes.replyTo(message, reply)));
        }
    }
}
