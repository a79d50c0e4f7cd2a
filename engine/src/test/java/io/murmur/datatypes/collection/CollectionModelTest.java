package io.murmur.datatypes.collection;

import static io.murmur.datatypes.collection.StoredKey.word;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.murmur.datatypes.collection.ScoredMembers.Scored;
import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.Cell;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compares random operations on collections with tiny pages against the JDK's collections. */
final class CollectionModelTest {

    private static final int STEPS = Integer.getInteger("steps", 800);
    private static final double[] SCORES = {
        Double.NEGATIVE_INFINITY,
        -2.5,
        -1,
        -Double.MIN_VALUE,
        -0.0,
        0,
        Double.MIN_VALUE,
        1,
        7,
        Double.MAX_VALUE,
        Double.POSITIVE_INFINITY
    };

    private final Random random = new Random(1);

    private BinaryString name() {
        int number = random.nextInt(150);
        return word(number == 0 ? "" : "n".repeat(number % 10 == 0 ? 80 : 1) + number);
    }

    /** Returns the end of a range, which is usually short. */
    private int end(int from, int size) {
        return random.nextInt(20) == 0 ? size : Math.min(size, from + random.nextInt(3));
    }

    @Test
    void listMatchesModel() {
        StoredKey<ElementList> key = new StoredKey<>(ElementList::of);
        List<BinaryString> model = new ArrayList<>();
        for (int step = 0; step < STEPS; step++) {
            BinaryString element = name();
            int from = random.nextInt(model.size() + 1);
            int to = end(from, model.size());
            boolean isLeft = random.nextBoolean();
            List<BinaryString> fromEnd = isLeft ? model : model.reversed();
            switch (from == model.size() ? 0 : random.nextInt(6)) {
                case 0 -> {
                    List<BinaryString> added = List.of(element, name(), name(), name(), name());
                    key.run(list -> list.insertAll(from, added));
                    model.addAll(from, added);
                }
                case 1 -> {
                    key.run(list -> list.push(element, isLeft));
                    fromEnd.addFirst(element);
                }
                case 2 -> assertEquals(fromEnd.removeFirst(), key.apply(list -> list.pop(isLeft)));
                case 3 -> {
                    key.run(list -> list.set(from, element));
                    model.set(from, element);
                }
                case 4 -> {
                    key.run(list -> list.removeRange(from, to));
                    model.subList(from, to).clear();
                }
                default -> {
                    int removed = (fromEnd.remove(element) ? 1 : 0) + (fromEnd.remove(element) ? 1 : 0);
                    key.run(list -> assertEquals(removed, list.remove(element, !isLeft, 2)));
                }
            }
            assertEquals(model, key.apply(ElementList::elements));
        }
        assertTrue(key.fetches() > STEPS);
    }

    @Test
    void sortedSetMatchesModel() {
        StoredKey<ScoredMembers> key = new StoredKey<>(ScoredMembers::of);
        List<Scored> model = new ArrayList<>();
        for (int step = 0; step < STEPS; step++) {
            BinaryString member = name();
            double score = SCORES[random.nextInt(SCORES.length)];
            int choice = random.nextInt(8);
            if (choice == 0) {
                int from = random.nextInt(model.size() + 1);
                int to = end(from, model.size());
                key.run(set -> set.removeRange(from, to));
                model.subList(from, to).clear();
            } else if (choice == 1) {
                assertEquals(
                        model.removeIf(each -> each.member().equals(member)), key.apply(set -> set.remove(member)));
            } else {
                assertEquals(
                        !model.removeIf(each -> each.member().equals(member)),
                        key.apply(set -> set.put(member, score)));
                model.add(new Scored(member, score + 0.0));
                model.sort(Comparator.comparingDouble(Scored::score).thenComparing(Scored::member));
            }
            BinaryString other = name();
            key.run(set -> {
                assertEquals(model.stream().map(Scored::member).toList().indexOf(other), set.rank(other));
                assertEquals(model, set.sorted());
                assertEquals(model.stream().filter(each -> each.score() < score).count(), set.countBelow(score, false));
                assertEquals(
                        model.stream().filter(each -> each.score() <= score).count(), set.countBelow(score, true));
            });
        }
        assertTrue(key.fetches() > STEPS);
    }

    private record ModelField(BinaryString value, long expiresAtMillis) {}

    @Test
    void hashMatchesModel() {
        StoredKey<HashFields> key = new StoredKey<>(HashFields::of);
        Map<BinaryString, ModelField> model = new HashMap<>();
        for (int step = 0; step < STEPS; step++) {
            BinaryString name = name();
            // In the first half, all fields expire.
            long expiry =
                    step > STEPS / 2 && random.nextBoolean() ? Cell.NEVER : key.nowMillis() + 1 + random.nextInt(200);
            int choice = random.nextInt(5);
            if (choice == 0) {
                assertEquals(model.remove(name) != null, key.apply(hash -> hash.remove(name)));
            } else if (choice == 1 && model.containsKey(name)) {
                key.run(hash -> hash.expireAt(name, expiry));
                model.put(name, new ModelField(model.get(name).value(), expiry));
            } else {
                BinaryString value = name();
                assertEquals(
                        model.put(name, new ModelField(value, expiry)) == null,
                        key.apply(hash -> hash.put(name, value.bytes(), expiry)));
            }
            key.advanceClock(random.nextInt(60) == 0 ? random.nextInt(250) : 1);
            model.values().removeIf(field -> field.expiresAtMillis() <= key.nowMillis());

            Cell.Live cell = key.cell();
            assertEquals(
                    model.values().stream()
                            .mapToLong(ModelField::expiresAtMillis)
                            .max()
                            .orElse(0),
                    cell == null ? 0 : cell.expiresAtMillis());
            key.run(hash -> assertEquals(model.size(), hash.size()));
            if (step % 10 == 0) {
                key.run(hash -> assertHasFields(model, hash));
            }
        }
        assertTrue(key.fetches() > STEPS);
    }

    private static void assertHasFields(Map<BinaryString, ModelField> model, HashFields hash) {
        Map<BinaryString, ModelField> found = new LinkedHashMap<>();
        hash.forEach((name, field) ->
                found.put(name, new ModelField(new BinaryString(field.value()), field.expiresAtMillis())));
        assertEquals(model, found);
        // HKEYS must list the fields in the order of HVALS, however either is divided into parts.
        List<BinaryString> names = new ArrayList<>();
        int middle = hash.positions() / 2;
        hash.forEach(0, middle, false, (name, field) -> names.add(name));
        hash.forEach(middle, hash.positions(), false, (name, field) -> names.add(name));
        assertEquals(List.copyOf(found.keySet()), names);
        assertEquals(
                names.stream().sorted().toList(), hash.names().stream().sorted().toList());
        assertEquals(model.keySet(), Set.copyOf(hash.random(1000, true, new Random(1))));
        assertEquals(model.keySet(), Set.copyOf(hash.scan(0, 1000).elements()));
    }

    @Test
    void scanReturnsEachLastingMemberOnceDespiteChanges() {
        StoredKey<MemberSet> key = new StoredKey<>(MemberSet::of);
        List<BinaryString> lasting = IntStream.range(0, 300)
                .mapToObj(i -> word("lasting" + i))
                .sorted()
                .toList();
        key.run(set -> lasting.forEach(set::add));
        List<BinaryString> seen = new ArrayList<>();
        long next = 0;
        do {
            long cursor = next;
            ScanPage<BinaryString> page = key.apply(set -> set.scan(cursor, 3));
            assertTrue(page.elements().size() <= 6);
            seen.addAll(page.elements());
            next = page.cursor();
            BinaryString moved = lasting.get(random.nextInt(lasting.size()));
            BinaryString toggled = name();
            key.run(set -> set.expireAt(moved, 5000));
            key.apply(set -> set.remove(toggled) || set.add(toggled));
        } while (next != 0);
        assertEquals(lasting, seen.stream().filter(lasting::contains).sorted().toList());
    }

    @Test
    void scanSurvivesConversionToPages() {
        MemberSet set = MemberSet.empty(new MemoryPages(TreeShape.TINY, () -> new CollectionId(0, 0, 1)));
        IntStream.range(0, 300).forEach(i -> set.add(word("m" + i)));
        ScanPage<BinaryString> first = set.scan(0, 100);
        assertTrue(set.encode().isPaged());

        Set<BinaryString> seen = new HashSet<>(first.elements());
        seen.addAll(set.scan(first.cursor(), 1000).elements());
        assertEquals(300, seen.size());
        assertEquals(new ScanPage<>(List.of(), 0), set.scan(Long.MAX_VALUE, 10));
    }

    @Test
    void changesDeleteAndReportEachExpiredMemberOnce() {
        StoredKey<MemberSet> key = new StoredKey<>(MemberSet::of);
        List<BinaryString> mortal =
                IntStream.range(0, 60).mapToObj(i -> word("m" + i)).sorted().toList();
        key.run(set -> {
            set.add(word("persistent"));
            mortal.forEach(member -> set.addUntil(member, 2000));
        });
        key.advanceClock(1000);
        List<FieldChange> changes = new ArrayList<>();
        for (BinaryString member : mortal.subList(30, 60)) {
            changes.addAll(key.apply(set -> {
                List<FieldChange> recorded = set.recordChanges();
                assertTrue(set.add(member));
                set.stopRecording();
                return recorded;
            }));
        }
        assertEquals(
                mortal,
                changes.stream()
                        .filter(change -> change.kind() == FieldChange.Kind.EXPIRED)
                        .map(change -> new BinaryString(change.name()))
                        .sorted()
                        .toList());
        key.run(set -> assertFalse(set.layout().hasExpiringElements()));
    }
}
