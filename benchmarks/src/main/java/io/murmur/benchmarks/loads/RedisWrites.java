package io.murmur.benchmarks.loads;

import java.util.List;

/** Creates Redis loads whose writes are read back through another node after each turn. */
final class RedisWrites {

    /** Sends writes, and records each acknowledged one under the command that reads it back. */
    interface Operation {
        void send(RespConnection redis, Ledger<List<Object>> ledger);
    }

    private RedisWrites() {}

    /** Returns a load of all clients of a size, which send to the first node without pipelining. */
    static Load of(Clients clients, Data data, Operation operation) throws Exception {
        return of(clients, clients.redis(), data.size().clients(), 1, operation);
    }

    static Load of(Clients clients, RedisPool pool, int connections, int pipelined, Operation operation)
            throws Exception {
        Ledger<List<Object>> ledger = new Ledger<>();
        RedisPool reader = clients.redisOnLastNode();
        return pool.repeat(connections, pipelined, redis -> operation.send(redis, ledger))
                .checkedBy(() -> ledger.verify(reader::callAll));
    }
}
