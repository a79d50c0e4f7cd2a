package io.murmur.cli;

import io.murmur.node.memory.MemoryPlan;
import picocli.CommandLine;

/** Prints the JVM option that sizes a node's heap. The launcher runs it with the arguments of {@code murmur node}. */
public final class HeapOption {

    private HeapOption() {}

    public static void main(String[] arguments) {
        System.out.println(of(arguments));
    }

    static String of(String... arguments) {
        NodeCommand node = CommandLine.populateCommand(new NodeCommand(), arguments);
        return "-Xmx" + (MemoryPlan.heapBytesFor(node.memoryBytes()) >> 20) + "m";
    }
}
