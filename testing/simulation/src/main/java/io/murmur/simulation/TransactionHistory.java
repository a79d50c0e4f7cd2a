package io.murmur.simulation;

import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks bank transfers for strict serializability. An account is a list of entries, each with the id of a transaction
 * and an amount, so its final value shows the order of its writes. The order of writes, reads and real time must have no
 * cycle (K. Kingsbury and P. Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", 2020).
 */
final class TransactionHistory {

    /**
     * A transaction whose client has a result or has stopped waiting.
     *
     * @param seen the accounts before the transaction, or null if it did not succeed
     * @param isRejected whether the node reported that it had no effect
     */
    record Transaction(
            int id,
            Map<Key, Integer> amounts,
            long startNanos,
            long endNanos,
            @Nullable Map<Key, String> seen,
            boolean isRejected) {}

    private final List<Transaction> transactions = new ArrayList<>();
    private final Map<Integer, Set<Integer>> successors = new TreeMap<>();

    static String entry(int id, int amount) {
        return id + ":" + amount + ",";
    }

    private static List<Integer> column(String account, int index) {
        return Arrays.stream(account.split(","))
                .filter(entry -> !entry.isEmpty())
                .map(entry -> Integer.valueOf(entry.split(":", 2)[index]))
                .toList();
    }

    void add(Transaction transaction) {
        transactions.add(transaction);
    }

    /** Checks the history against the final values of all accounts. */
    List<Violation> check(Map<Key, String> accounts) {
        List<Violation> violations = new ArrayList<>();
        accounts.forEach((key, account) -> checkAccount(key, account, violations));
        for (Transaction transaction : transactions) {
            Map<Key, String> seen = transaction.seen();
            if (seen == null) {
                continue;
            }
            if (seen.keySet().containsAll(accounts.keySet())
                    && accounts.keySet().stream()
                                    .flatMap(key -> column(seen.getOrDefault(key, ""), 1).stream())
                                    .reduce(0, Integer::sum)
                            != 0) {
                violations.add(new Violation("transfers keep the sum", "transaction " + transaction.id()));
            }
            transactions.stream()
                    .filter(later -> later.startNanos() > transaction.endNanos())
                    .forEach(later -> order(transaction.id(), later.id()));
        }
        Set<Integer> visited = new HashSet<>();
        List<Integer> path = new ArrayList<>();
        if (successors.keySet().stream().anyMatch(id -> findCycle(id, path, visited))) {
            violations.add(new Violation(
                    "transactions are strictly serializable",
                    "cycle " + path.subList(path.indexOf(path.getLast()), path.size())));
        }
        return violations;
    }

    private void checkAccount(Key key, String account, List<Violation> violations) {
        List<Integer> writers = column(account, 0);
        for (int index = 1; index < writers.size(); index++) {
            order(writers.get(index - 1), writers.get(index));
        }
        for (Transaction transaction : transactions) {
            int id = transaction.id();
            int writes = Collections.frequency(writers, id);
            boolean mustWrite =
                    transaction.seen() != null && transaction.amounts().containsKey(key);
            if (writes > (transaction.isRejected() ? 0 : 1) || (mustWrite && writes == 0)) {
                violations.add(new Violation(
                        "a transaction has the reported effect", id + " changed " + key + " " + writes + " times"));
            }
            String seen = transaction.seen() == null ? null : transaction.seen().get(key);
            if (seen != null && !account.startsWith(seen)) {
                violations.add(new Violation("transactions read committed values", id + " read " + key + ": " + seen));
            } else if (seen != null) {
                int count = column(seen, 0).size();
                if (count > 0) {
                    order(writers.get(count - 1), id);
                }
                if (count < writers.size() && writers.get(count) != id) {
                    order(id, writers.get(count));
                }
            }
        }
    }

    private void order(int first, int second) {
        successors.computeIfAbsent(first, id -> new TreeSet<>()).add(second);
    }

    private boolean findCycle(int id, List<Integer> path, Set<Integer> visited) {
        boolean isOnPath = path.contains(id);
        path.add(id);
        if (isOnPath) {
            return true;
        }
        if (visited.add(id)) {
            for (int next : successors.getOrDefault(id, Set.of())) {
                if (findCycle(next, path, visited)) {
                    return true;
                }
            }
        }
        path.removeLast();
        return false;
    }
}
