package io.murmur.client.internal.merge;

import io.murmur.client.internal.merge.ValueNode.Kind;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the elements of one version of a collection in another version. Each rule pairs some of the elements that the
 * earlier ones have left: first by map key, then by content, and then by an identifying property. Not thread-safe.
 */
final class ElementPairs {

    private static final Pattern ID = Pattern.compile("(.*[#_])?id");

    private final List<ValueNode> known;
    private final List<ValueNode> others;
    private final NodeDigests digests;
    private final Map<Integer, ValueNode> pairs = new HashMap<>();
    private final Set<Integer> taken = new HashSet<>();

    private ElementPairs(List<ValueNode> known, List<ValueNode> others, NodeDigests digests) {
        this.known = known;
        this.others = others;
        this.digests = digests;
        if (isMap(known)) {
            pairBy((elements, i) -> i % 2 == 0 ? null : digests.of(elements.get(i - 1)));
        }
        pairBy((elements, i) -> digests.of(elements.get(i)));
        identifyingProperty().ifPresent(name -> pairBy((elements, i) -> digestOf(elements.get(i), name)));
    }

    /** Returns, by index in {@code known}, the stored elements from which they were decoded. */
    static Map<Integer, ValueNode> withStored(List<ValueNode> known, List<ValueNode> stored) {
        Set<String> common = names(known);
        common.retainAll(names(stored));
        ElementPairs result = new ElementPairs(known, stored, new NodeDigests(common::contains));
        if (known.size() == stored.size()) {
            result.pairBy((elements, i) -> (long) i);
        }
        return result.pairs;
    }

    /** Returns, by index in {@code known}, what the application has made of them. A removed element is missing. */
    static Map<Integer, ValueNode> withChanged(List<ValueNode> known, List<ValueNode> changed) {
        return new ElementPairs(known, changed, new NodeDigests(name -> true)).pairs;
    }

    private static Set<String> names(List<ValueNode> roots) {
        Set<String> names = new HashSet<>();
        Set<ValueNode> visited = new HashSet<>();
        Queue<ValueNode> pending = new ArrayDeque<>(roots);
        while (!pending.isEmpty()) {
            ValueNode node = pending.remove();
            if (node.hasParts() && visited.add(node)) {
                names.addAll(node.properties().keySet());
                pending.addAll(node.properties().values());
                pending.addAll(node.elements());
            }
        }
        return names;
    }

    /** Returns whether the elements look like alternating keys and values. */
    private static boolean isMap(List<ValueNode> elements) {
        Set<String> keyTypes = IntStream.range(0, elements.size())
                .filter(i -> i % 2 == 0 && elements.get(i).kind() == Kind.OBJECT)
                .mapToObj(i -> elements.get(i).label())
                .collect(Collectors.toSet());
        return elements.size() % 2 == 0
                && IntStream.range(0, elements.size())
                        .filter(i -> i % 2 == 1)
                        .noneMatch(i -> keyTypes.contains(elements.get(i).label()));
    }

    /** Returns a property whose value differs in all elements: an id if there is one, and otherwise the first. */
    private Optional<String> identifyingProperty() {
        List<ValueNode> objects =
                known.stream().filter(element -> element.kind() == Kind.OBJECT).toList();
        return objects.stream()
                .limit(1)
                .flatMap(first -> first.properties().entrySet().stream())
                .filter(property -> property.getValue().kind() != Kind.TYPE_ID)
                .map(Map.Entry::getKey)
                .sorted(Comparator.comparingInt(name -> ID.matcher(name).matches() ? 0 : name.endsWith("Id") ? 1 : 2))
                .filter(name -> isUnique(objects, name))
                .findFirst();
    }

    private boolean isUnique(List<ValueNode> objects, String name) {
        Set<Long> seen = new HashSet<>();
        return objects.stream().map(object -> digestOf(object, name)).allMatch(id -> id == null || seen.add(id));
    }

    private @Nullable Long digestOf(ValueNode object, String name) {
        ValueNode property = object.properties().get(name);
        return property == null ? null : digests.of(property);
    }

    /** Pairs the remaining elements that have equal signatures, in their order. A null signature matches nothing. */
    private void pairBy(BiFunction<List<ValueNode>, Integer, @Nullable Long> signature) {
        Map<Long, Queue<Integer>> candidates = new HashMap<>();
        for (int i = 0; i < others.size(); i++) {
            Long key = others.get(i).hasParts() && !taken.contains(i) ? signature.apply(others, i) : null;
            if (key != null) {
                candidates.computeIfAbsent(key, ignored -> new ArrayDeque<>(1)).add(i);
            }
        }
        for (int i = 0; i < known.size(); i++) {
            Queue<Integer> matches =
                    known.get(i).hasParts() && !pairs.containsKey(i) ? candidates.get(signature.apply(known, i)) : null;
            if (matches != null && !matches.isEmpty()) {
                int match = matches.remove();
                taken.add(match);
                pairs.put(i, others.get(match));
            }
        }
    }
}
