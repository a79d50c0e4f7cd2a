package io.murmur.model;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** Kinds of what happens to keys, of which Redis clients may be told, and the two kinds of channels on which they are. Each has the letter that Redis' setting notify-keyspace-events has for it. */
public enum KeyEvent {
    /** What any type of value has: DEL, EXPIRE, RENAME. */
    GENERIC('g'),
    STRING('$'),
    LIST('l'),
    SET('s'),
    HASH('h'),
    SORTED_SET('z'),
    /** A value's time to live has ended. */
    EXPIRED('x'),
    /** Never told here: many values are evicted together, without a look at each. */
    EVICTED('e'),
    /** Never told here: there are no streams. */
    STREAM('t'),
    /** Never told here: there are no modules. */
    MODULE('d'),
    /** A key that was not there is. */
    NEW('n'),
    /** On the channels __keyspace@0__:KEY. */
    BY_KEY('K'),
    /** On the channels __keyevent@0__:EVENT. */
    BY_EVENT('E'),
    /** Somebody has read a key that was not there. */
    MISS('m'),
    /** A key's whole value has been replaced. */
    OVERWRITTEN('o'),
    /** A key holds another type of value than before. */
    TYPE_CHANGED('c'),
    /** On the channels __subkeyspace@0__:KEY, with the names of fields. */
    PARTS_BY_KEY('S'),
    /** On the channels __subkeyevent@0__:EVENT, with the key and the names of fields. */
    PARTS_BY_EVENT('T'),
    /** On the channels __subkeyspaceitem@0__:KEY, a line feed, and FIELD. */
    BY_PART('I'),
    /** On the channels __subkeyspaceevent@0__:EVENT|KEY, with the names of fields. */
    PARTS_BY_EVENT_AND_KEY('V');

    /** What A stands for. */
    private static final Set<KeyEvent> ALL =
            Set.of(GENERIC, STRING, LIST, SET, HASH, SORTED_SET, EXPIRED, EVICTED, STREAM, MODULE);

    /** Those that a write alone does not know of. */
    private static final Set<KeyEvent> OF_WHAT_WAS_THERE = Set.of(NEW, OVERWRITTEN, TYPE_CHANGED);

    private final char letter;

    KeyEvent(char letter) {
        this.letter = letter;
    }

    /**
     * Returns what letters stand for.
     *
     * @throws IllegalArgumentException when one of them stands for nothing
     */
    public static Set<KeyEvent> parse(String letters) {
        Set<KeyEvent> events = EnumSet.noneOf(KeyEvent.class);
        for (int place = 0; place < letters.length(); place++) {
            if (letters.charAt(place) == 'A') {
                events.addAll(ALL);
            } else {
                events.add(of(letters.charAt(place)));
            }
        }
        return Collections.unmodifiableSet(events);
    }

    private static KeyEvent of(char letter) {
        for (KeyEvent event : values()) {
            if (event.letter == letter) {
                return event;
            }
        }
        throw new IllegalArgumentException("Invalid event class character. Use 'Ag$lshzxeKEtmdnocSTIV'.");
    }

    /** Returns whether some of these are about what a key held before it was written. */
    public static boolean needFormer(Set<KeyEvent> events) {
        return !events.isEmpty() && OF_WHAT_WAS_THERE.stream().anyMatch(events::contains);
    }

    /** Returns the letters of events, as Redis orders them. */
    public static String letters(Set<KeyEvent> events) {
        boolean areAll = events.containsAll(ALL);
        StringBuilder letters = new StringBuilder(areAll ? "A" : "");
        for (KeyEvent event : values()) {
            if (events.contains(event) && !(areAll && ALL.contains(event))) {
                letters.append(event.letter);
            }
        }
        return letters.toString();
    }
}
