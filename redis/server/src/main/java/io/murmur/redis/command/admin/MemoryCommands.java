package io.murmur.redis.command.admin;

import com.sun.management.OperatingSystemMXBean;
import io.murmur.model.Units;
import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.backend.NodeInfo.StoredKeys;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.CommandSupport;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.CommandCall;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Implements MEMORY, which reports the size of a key and the node's heap usage. */
public final class MemoryCommands implements CommandGroup {

    /** The fraction of the heap above which the garbage collector runs almost continuously. */
    private static final double MAX_HEAP_FRACTION = 0.9;

    private final Keyspace keyspace;
    private final NodeInfo nodeInfo;
    private final Supplier<Clients> clients;

    /** Creates the commands. The supplier is not called until a command runs. */
    public MemoryCommands(Keyspace keyspace, NodeInfo nodeInfo, Supplier<Clients> clients) {
        this.keyspace = keyspace;
        this.nodeInfo = nodeInfo;
        this.clients = clients;
    }

    @Override
    public void register(CommandHandlers handlers) {
        handlers.add("memory|usage", this::usage);
        handlers.add("memory|stats", this::stats);
        handlers.add("memory|doctor", call -> call.reply(new Reply.Verbatim(diagnosis(heap()))));
        handlers.add("memory|purge", call -> call.reply(Reply.OK));
        handlers.add(
                "memory|malloc-stats", call -> call.reply(Reply.bulk("Stats not supported for the current allocator")));
    }

    private void usage(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() != 3 && !(request.size() == 5 && request.is(3, "SAMPLES"))) {
            throw CommandException.syntax();
        }
        byte[] key = request.argument(2);
        keyspace.get(
                call,
                key,
                found -> call.reply(
                        found == null
                                ? Reply.NIL
                                : Reply.number(key.length + found.value().totalBytes())));
    }

    private static MemoryUsage heap() {
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    }

    /** Returns the combined usage of the heap and direct buffers. Most direct memory belongs to the row cache. */
    static long allocatedBytes() {
        return heap().getUsed()
                + Jvm.DIRECT_POOLS.stream()
                        .mapToLong(BufferPoolMXBean::getMemoryUsed)
                        .sum();
    }

    /**
     * Initializes the JVM management beans that INFO uses. This takes about 100 ms, which would otherwise block a
     * shard's event loop. Thread-safe.
     */
    public static void warmUp() {
        allocatedBytes();
    }

    /** Holds the properties of the process that do not change, and that are too slow to look up for each INFO. */
    static final class Jvm {
        static final String EXECUTABLE =
                ProcessHandle.current().info().command().orElse("");
        static final long SYSTEM_BYTES =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
        static final List<BufferPoolMXBean> DIRECT_POOLS =
                ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                        .filter(pool -> pool.getName().equals("direct"))
                        .toList();

        private Jvm() {}
    }

    private void stats(CommandCall call) {
        String cache = call.session().cache().name();
        CommandSupport.onResult(
                nodeInfo.keys(),
                call,
                counts -> call.reply(
                        stats(counts.getOrDefault(cache, StoredKeys.NONE).keys())));
    }

    private Reply stats(long keys) {
        long allocated = allocatedBytes();

        long stored = nodeInfo.storedBytes();
        List<Map.Entry<Reply, Reply>> fields = new ArrayList<>(List.of(
                CommandSupport.pair("total.allocated", Reply.number(allocated)),
                CommandSupport.pair("clients.normal", Reply.number(clients.get().bufferedBytes())),
                CommandSupport.pair("keys.count", Reply.number(keys)),
                CommandSupport.pair("keys.bytes-per-key", Reply.number(keys == 0 ? 0 : stored / keys)),
                CommandSupport.pair("dataset.bytes", Reply.number(stored)),
                CommandSupport.pair("allocator.allocated", Reply.number(allocated))));
        nodeInfo.residentBytes()
                .ifPresent(bytes -> fields.add(CommandSupport.pair("allocator.resident", Reply.number(bytes))));
        nodeInfo.peakResidentBytes().ifPresent(bytes -> {
            fields.add(CommandSupport.pair("peak.allocated", Reply.number(bytes)));
            fields.add(CommandSupport.pair("peak.percentage", new Reply.Real(100.0 * allocated / bytes)));
        });
        return new Reply.Pairs(fields);
    }

    private static String diagnosis(MemoryUsage heap) {
        String used = Units.bytes(heap.getUsed()) + " of the " + Units.bytes(heap.getMax()) + " heap are in use";
        return heap.getUsed() > MAX_HEAP_FRACTION * heap.getMax()
                ? used + ". Unless most of it is garbage, raise the setting 'memory'.\n"
                : used + ", including garbage. The heap is large enough.\n";
    }
}
