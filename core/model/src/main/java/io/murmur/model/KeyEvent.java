package io.murmur.model;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/**
 * The event classes and channel types of keyspace notifications, each with its letter in Redis'
 * {@code notify-keyspace-events} setting.
 */
public enum KeyEvent {
    /** Type-independent commands such as DEL, EXPIRE and RENAME. */
    GENERIC('g'),
    STRING('$'),
    LIST('l'),
    SET('s'),
    HASH('h'),
    SORTED_SET('z'),
    /** A key has expired. */
    EXPIRED('x'),
    /** Never published, because values are evicted in bulk. */
    EVICTED('e'),
    STREAM('t'),
    /** Never published, because modules are not supported. */
    MODULE('d'),
    /** A key was created. */
    NEW('n'),
    /** Publishes on {@code __keyspace@0__:KEY}. */
    BY_KEY('K'),
    /** Publishes on {@code __keyevent@0__:EVENT}. */
    BY_EVENT('E'),
    /** A client read an absent key. */
    MISS('m'),
    /** A key's whole value has been replaced. */
    OVERWRITTEN('o'),
    /** The type of a key's value changed. */
    TYPE_CHANGED('c'),
    /** Publishes field names on {@code __subkeyspace@0__:KEY}. */
    PARTS_BY_KEY('S'),
    /** Publishes the key and field names on {@code __subkeyevent@0__:EVENT}. */
    PARTS_BY_EVENT('T'),
    /** Publishes on {@code __subkeyspaceitem@0__:KEY\nFIELD}. */
    BY_PART('I'),
    /** Publishes field names on {@code __subkeyspaceevent@0__:EVENT|KEY}. */
    PARTS_BY_EVENT_AND_KEY('V');

    /** The events that the letter A enables. */
    private static final Set<KeyEvent> ALL =
            Set.of(GENERIC, STRING, LIST, SET, HASH, SORTED_SET, EXPIRED, EVICTED, STREAM, MODULE);

    /** The events that can only be detected by reading the key's previous value. */
    private static final Set<KeyEvent> NEED_PREVIOUS_VALUE = Set.of(NEW, OVERWRITTEN, TYPE_CHANGED);

    private final char letter;

    KeyEvent(char letter) {
        this.letter = letter;
    }

    /**
     * Parses a {@code notify-keyspace-events} string.
     *
     * @throws IllegalArgumentException if it contains an unknown letter
     */
    public static Set<KeyEvent> parse(String letters) {
        Set<KeyEvent> events = EnumSet.noneOf(KeyEvent.class);
        for (int index = 0; index < letters.length(); index++) {
            if (letters.charAt(index) == 'A') {
                events.addAll(ALL);
            } else {
                events.add(of(letters.charAt(index)));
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

    /** Returns whether any of the events depends on a key's previous value. */
    public static boolean needPreviousValue(Set<KeyEvent> events) {
        return !events.isEmpty() && NEED_PREVIOUS_VALUE.stream().anyMatch(events::contains);
    }

    /** Formats events as a {@code notify-keyspace-events} string, in Redis' order. */
    public static String letters(Set<KeyEvent> events) {
        boolean hasAll = events.containsAll(ALL);
        StringBuilder letters = new StringBuilder(hasAll ? "A" : "");
        for (KeyEvent event : values()) {
            if (events.contains(event) && !(hasAll && ALL.contains(event))) {
                letters.append(event.letter);
            }
        }
        return letters.toString();
    }
}
