package io.murmur.redis.command.admin;

import io.murmur.redis.backend.NodeFacts;
import io.murmur.redis.backend.NodeFacts.StoredKeys;
import io.murmur.redis.command.CommandFamily;
import io.murmur.redis.command.CommandGroup;
import io.murmur.redis.command.ServerWords;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.session.ClientLine;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.KeyPlaces;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** MEMORY: how many bytes a key has, and how full the node's heap is. */
public final class MemoryCommands implements CommandGroup {

    /** Of the heap; beyond it, garbage is collected all the time. */
    private static final double MOST_USED = 0.9;

    private final Keyspace keyspace;
    private final NodeFacts facts;
    private final Supplier<Clients> clients;

    /** @param clients asked when a command comes */
    public MemoryCommands(Keyspace keyspace, NodeFacts facts, Supplier<Clients> clients) {
        this.keyspace = keyspace;
        this.facts = facts;
        this.clients = clients;
    }

    @Override
    public CommandFamily family() {
        return CommandFamily.SERVER;
    }

    @Override
    public List<Command> commands() {
        return List.of(Command.holding(
                "memory",
                "4.0.0",
                "Tells about memory.",
                List.of(
                        Command.reading(
                                "memory|usage",
                                -3,
                                KeyPlaces.OF_SUBCOMMAND,
                                "4.0.0",
                                "Returns how many bytes a key and its value have together.",
                                this::usage),
                        Command.plain("memory|stats", 2, "4.0.0", "How this node uses its heap.", this::stats),
                        Command.plain(
                                "memory|doctor",
                                2,
                                "4.0.0",
                                "Whether this node's heap is large enough.",
                                call -> call.answer(new Reply.Verbatim(verdict(heap())))),
                        Command.plain(
                                "memory|purge",
                                2,
                                "4.0.0",
                                "OK: the JVM gives memory back by itself.",
                                call -> call.answer(Reply.OK)),
                        Command.plain(
                                "memory|malloc-stats",
                                2,
                                "4.0.0",
                                "That there are none.",
                                call -> call.answer(Reply.bulk("Stats not supported for the current allocator"))),
                        Command.help(
                                "memory",
                                "4.0.0",
                                "DOCTOR",
                                "    Return memory problems reports.",
                                "MALLOC-STATS",
                                "    Return internal statistics report from the memory allocator.",
                                "PURGE",
                                "    Attempt to purge dirty pages for reclamation by the allocator.",
                                "STATS",
                                "    Return information about the memory usage of the server.",
                                "USAGE <key> [SAMPLES <count>]",
                                "    Return memory in bytes used by <key> and its value. Nested values are",
                                "    sampled up to <count> times (default: 5, 0 means sample all)."))));
    }

    private void usage(CommandCall call) {
        CommandRequest request = call.request();
        if (request.size() != 3 && !(request.size() == 5 && request.is(3, "SAMPLES"))) {
            throw CommandRefusal.syntax();
        }
        byte[] key = request.word(2);
        keyspace.get(
                call,
                key,
                found -> call.answer(found == null ? Reply.NIL : Reply.number(key.length + found.value().length)));
    }

    private static MemoryUsage heap() {
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    }

    /** Returns the use of the heap together with the buffers beside it, of which the row cache has most. */
    static MemoryUsage heapAndBuffers() {
        MemoryUsage heap = heap();
        long buffers = bufferBytes();
        return new MemoryUsage(-1, heap.getUsed() + buffers, heap.getCommitted() + buffers, -1);
    }

    /** Asks the JVM what INFO asks it: the first time that takes a tenth of a second, which no shard is to spend. From any thread. */
    public static void warmUp() {
        peakBytes();
        ManagementFactory.getOperatingSystemMXBean();
        ProcessHandle.current().info();
    }

    private static long bufferBytes() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }

    /** Returns how many bytes of the heap were used at most, garbage included, and those of the buffers beside it. */
    static long peakBytes() {
        return bufferBytes()
                + ManagementFactory.getMemoryPoolMXBeans().stream()
                        .filter(pool -> pool.getType() == MemoryType.HEAP)
                        .mapToLong(pool -> pool.getPeakUsage().getUsed())
                        .sum();
    }

    private void stats(CommandCall call) {
        String cache = call.session().cache().name();
        ServerWords.when(
                facts.keys()
                        .thenApply(counts -> counts.getOrDefault(cache, StoredKeys.NONE))
                        .thenCombine(clients.get().seen(), (keys, lines) -> {
                            long ofClients = lines.stream()
                                    .mapToLong(ClientLine::heldBytes)
                                    .sum();
                            return stats(keys.keys(), ofClients);
                        }),
                call,
                call::answer);
    }

    private Reply stats(long keys, long ofClients) {
        MemoryUsage memory = heapAndBuffers();
        long peak = peakBytes();
        long stored = facts.storedBytes();
        return new Reply.Pairs(List.of(
                ServerWords.pair("peak.allocated", Reply.number(peak)),
                ServerWords.pair("total.allocated", Reply.number(memory.getUsed())),
                ServerWords.pair("clients.normal", Reply.number(ofClients)),
                ServerWords.pair("keys.count", Reply.number(keys)),
                ServerWords.pair("keys.bytes-per-key", Reply.number(keys == 0 ? 0 : stored / keys)),
                ServerWords.pair("dataset.bytes", Reply.number(stored)),
                ServerWords.pair("peak.percentage", new Reply.Real(100.0 * memory.getUsed() / peak)),
                ServerWords.pair("allocator.allocated", Reply.number(memory.getUsed())),
                ServerWords.pair("allocator.resident", Reply.number(memory.getCommitted()))));
    }

    private static String verdict(MemoryUsage heap) {
        String used = String.format(
                Locale.ROOT,
                "%d MiB of the node's heap of %d MiB are in use",
                heap.getUsed() >> 20,
                heap.getMax() >> 20);
        return heap.getUsed() > MOST_USED * heap.getMax()
                ? used
                        + ": that is too much, unless most of it is garbage. Give the node a larger one (MURMUR_JAVA_OPTIONS=-Xmx...).\n"
                : used + ", garbage included: that is enough.\n";
    }
}
