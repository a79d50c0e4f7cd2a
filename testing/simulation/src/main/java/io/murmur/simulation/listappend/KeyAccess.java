package io.murmur.simulation.listappend;

import io.murmur.simulation.listappend.DependencyGraph.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The combined effect of one transaction's operations on one key. If it writes, it is also a version of that key. */
final class KeyAccess {

    private final ListTransaction transaction;
    private final Node firstEffect;
    private final Node node;
    private final List<ListOperation> operations = new ArrayList<>();
    private final List<Long> written = new ArrayList<>();

    private @Nullable List<Long> before;
    private boolean isOverwrite;
    private boolean isConsistent = true;

    /**
     * Creates an access without operations.
     *
     * @param firstEffect differs from {@code node} only for a plain write, whose {@code node} is its last effect
     */
    KeyAccess(ListTransaction transaction, Node firstEffect, Node node) {
        this.transaction = transaction;
        this.firstEffect = firstEffect;
        this.node = node;
    }

    /** Adds the transaction's next operation on the key. */
    void add(ListOperation operation) {
        operations.add(operation);
        switch (operation) {
            case ListOperation.Read read -> {
                if (read.elements() != null) {
                    addResult(read.elements());
                }
            }
            case ListOperation.Append append -> written.add(append.element());
            case ListOperation.Replace replace -> {
                overwrite();
                written.add(replace.element());
            }
            case ListOperation.Delete ignored -> overwrite();
        }
    }

    private void overwrite() {
        isOverwrite = true;
        written.clear();
    }

    private void addResult(List<Long> elements) {
        int others = elements.size() - written.size();
        if (others < 0 || !elements.subList(others, elements.size()).equals(written)) {
            isConsistent = false;
        } else if (isOverwrite) {
            isConsistent &= others == 0;
        } else if (before == null) {
            before = elements.subList(0, others);
        } else {
            isConsistent &= before.equals(elements.subList(0, others));
        }
    }

    ListTransaction transaction() {
        return transaction;
    }

    List<ListOperation> operations() {
        return operations;
    }

    Node firstEffect() {
        return firstEffect;
    }

    Node node() {
        return node;
    }

    /** Returns the list before the transaction, or null if no read shows it. */
    @Nullable
    List<Long> before() {
        return before;
    }

    /** Returns the elements that the transaction leaves at the end of the list. */
    List<Long> written() {
        return written;
    }

    /** Returns whether the transaction discards the earlier elements. */
    boolean isOverwrite() {
        return isOverwrite;
    }

    boolean isWrite() {
        return isOverwrite || !written.isEmpty();
    }

    /** Returns whether each read agrees with the transaction's earlier operations. */
    boolean isConsistent() {
        return isConsistent;
    }

    @Override
    public String toString() {
        return transaction.describe(Set.of(operations.getFirst().key()));
    }
}
