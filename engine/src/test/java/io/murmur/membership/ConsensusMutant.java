package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.RingMessage;
import io.murmur.simulation.NodeEnvironment;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Deliberate consensus bugs that the simulation must detect. Each wraps the unmodified production code. */
enum ConsensusMutant {
    NONE,

    /** A voter loses its promise and accepted ring on restart. */
    FORGET_THE_VOTE_AT_RESTART {
        @Override
        RingStore wrapStore(RingStore store, NodeEnvironment environment) {
            return new AlteredStore(store) {
                @Override
                public byte @Nullable [] load(String name) throws IOException {
                    return name.equals(RingFiles.VOTE) ? null : super.load(name);
                }
            };
        }
    },

    /** A voter replies before its vote is durable. */
    ANSWER_BEFORE_IT_IS_DURABLE {
        @Override
        RingStore wrapStore(RingStore store, NodeEnvironment environment) {
            return acknowledgingEarly(store, environment, RingFiles.VOTE);
        }
    },

    /** A node uses a ring before it is durable. */
    ADOPT_BEFORE_IT_IS_KEPT {
        @Override
        RingStore wrapStore(RingStore store, NodeEnvironment environment) {
            return acknowledgingEarly(store, environment, RingFiles.DECIDED);
        }
    },

    /** A node loses the ring's cache definitions on restart. */
    FORGET_CACHES_AT_RESTART {
        @Override
        RingStore wrapStore(RingStore store, NodeEnvironment environment) {
            return new AlteredStore(store) {
                @Override
                public byte @Nullable [] load(String name) throws IOException {
                    Ring ring = name.equals(RingFiles.DECIDED) ? RingFiles.loadRing(store) : null;
                    return ring == null ? super.load(name) : RingFiles.ring(ring.withCaches(List.of(), List.of()));
                }
            };
        }
    },

    /** A proposer ignores the accepted rings reported in promises. */
    IGNORE_THE_ACCEPTED_RING {
        @Override
        void receive(RingConsensus consensus, NodeId from, RingMessage message) {
            consensus.receive(
                    from,
                    message instanceof RingMessage.Promise promise
                            ? new RingMessage.Promise(promise.id(), promise.epoch(), promise.ballot(), null, null)
                            : message);
        }
    },

    /** A proposer counts one acceptance as two. */
    DECIDE_WITH_ONE_SHORT {
        @Override
        void receive(RingConsensus consensus, NodeId from, RingMessage message) {
            consensus.receive(from, message);
            if (message instanceof RingMessage.Accepted && consensus.ring() != null) {
                for (NodeId voter : consensus.ring().voters()) {
                    if (!voter.equals(from)) {
                        consensus.receive(voter, message);
                        return;
                    }
                }
            }
        }
    };

    RingStore wrapStore(RingStore store, NodeEnvironment environment) {
        return store;
    }

    void receive(RingConsensus consensus, NodeId from, RingMessage message) {
        consensus.receive(from, message);
    }

    private static RingStore acknowledgingEarly(RingStore store, NodeEnvironment environment, String early) {
        return new AlteredStore(store) {
            @Override
            public void save(String name, byte[] content, Runnable onDurable) {
                if (name.equals(early)) {
                    environment.shard().execute(onDurable);
                    super.save(name, content, () -> {});
                } else {
                    super.save(name, content, onDurable);
                }
            }
        };
    }

    private abstract static class AlteredStore implements RingStore {
        private final RingStore store;

        AlteredStore(RingStore store) {
            this.store = store;
        }

        @Override
        public void save(String name, byte[] content, Runnable onDurable) {
            store.save(name, content, onDurable);
        }

        @Override
        public byte @Nullable [] load(String name) throws IOException {
            return store.load(name);
        }
    }
}
