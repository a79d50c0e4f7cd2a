package io.murmur.membership;

import io.murmur.cluster.message.RingMessage;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.simulation.NodeEnvironment;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Mistakes that the simulation must notice; each is made around the code that ships. */
enum PlantedBug {
    NONE,

    /** A voter begins its next life without what it promised and accepted in the last. */
    FORGET_THE_VOTE_AT_RESTART {
        @Override
        RingStore inStore(RingStore store, NodeEnvironment environment) {
            return new AlteredStore(store) {
                @Override
                public byte @Nullable [] load(String name) throws IOException {
                    return name.equals(RingFiles.VOTE) ? null : super.load(name);
                }
            };
        }
    },

    /** A voter answers, and keeps what it answered after. */
    ANSWER_BEFORE_IT_IS_DURABLE {
        @Override
        RingStore inStore(RingStore store, NodeEnvironment environment) {
            return keptEarly(store, environment, RingFiles.VOTE);
        }
    },

    /** A node follows a ring, and keeps it after. */
    ADOPT_BEFORE_IT_IS_KEPT {
        @Override
        RingStore inStore(RingStore store, NodeEnvironment environment) {
            return keptEarly(store, environment, RingFiles.DECIDED);
        }
    },

    /** A node comes back with its ring, and without the caches that were made. */
    FORGET_CACHES_AT_RESTART {
        @Override
        RingStore inStore(RingStore store, NodeEnvironment environment) {
            return new AlteredStore(store) {
                @Override
                public byte @Nullable [] load(String name) throws IOException {
                    Ring ring = name.equals(RingFiles.DECIDED) ? RingFiles.loadRing(store) : null;
                    return ring == null ? super.load(name) : RingFiles.ring(ring.with(List.of(), List.of()));
                }
            };
        }
    },

    /** A proposer overlooks what voters have accepted before. */
    IGNORE_THE_ACCEPTED_RING {
        @Override
        void receive(RingConsensus keeper, NodeId from, RingMessage message) {
            keeper.receive(
                    from,
                    message instanceof RingMessage.Promise promise
                            ? new RingMessage.Promise(promise.id(), promise.epoch(), promise.ballot(), null, null)
                            : message);
        }
    },

    /** A proposer takes one voter's acceptance for two. */
    DECIDE_WITH_ONE_SHORT {
        @Override
        void receive(RingConsensus keeper, NodeId from, RingMessage message) {
            keeper.receive(from, message);
            if (message instanceof RingMessage.Accepted && keeper.ring() != null) {
                for (NodeId voter : keeper.ring().voters()) {
                    if (!voter.equals(from)) {
                        keeper.receive(voter, message);
                        return;
                    }
                }
            }
        }
    };

    RingStore inStore(RingStore store, NodeEnvironment environment) {
        return store;
    }

    void receive(RingConsensus keeper, NodeId from, RingMessage message) {
        keeper.receive(from, message);
    }

    private static RingStore keptEarly(RingStore store, NodeEnvironment environment, String early) {
        return new AlteredStore(store) {
            @Override
            public void keep(String name, byte[] content, Runnable kept) {
                if (name.equals(early)) {
                    environment.shard().execute(kept);
                    super.keep(name, content, () -> {});
                } else {
                    super.keep(name, content, kept);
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
        public void keep(String name, byte[] content, Runnable kept) {
            store.keep(name, content, kept);
        }

        @Override
        public byte @Nullable [] load(String name) throws IOException {
            return store.load(name);
        }
    }
}
