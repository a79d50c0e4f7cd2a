package io.murmur.protocol;

import io.murmur.protocol.schema.Wire.As;
import io.murmur.protocol.schema.Wire.Size;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * An operation on the hash, set, sorted set, list or stream of one key. An absent key is an empty collection.
 *
 * <p>A <em>range</em> is three parameters: a count, an offset, and 1 if the offset is counted from the end.
 *
 * @param parameters the numbers that the type lists. Durations are in milliseconds, and scores are given by their bits
 */
public record ViewOperation(
        Opcode type,
        @Size(ViewOperation.MAX_ELEMENTS) List<ViewElement> elements,
        @As("parameters") List<Long> parameters) {
    /** Maximum number of elements that one operation can name or ask for. */
    public static final int MAX_ELEMENTS = 10_000;

    /** Maximum {@linkplain ViewElement#totalBytes size} of the elements of one operation or result. */
    public static final int MAX_BYTES = 15 << 20;

    /** The longest wait of a {@linkplain Opcode#isAwait long poll}. */
    public static final int MAX_WAIT_MILLIS = 1000;

    /** The result of an operation that asks for the TTL of an absent key or field. */
    public static final long TTL_ABSENT = -2;

    /** The result of an operation that names an index outside its list. */
    public static final long NO_INDEX = -1;

    /** The result of a {@link Opcode#SET_COMBINE} that exceeds {@link #MAX_BYTES}. */
    public static final long TOO_LARGE = -1;

    /** The view that an operation belongs to. */
    public enum Structure {
        MAP,
        SET,
        SORTED_SET,
        QUEUE,
        LIST,
        /** Any view. The first parameter is the {@link io.murmur.model.DataType} that the key must hold. */
        ANY
    }

    /** The condition of {@link Opcode#MAP_EXCHANGE}. The position of a constant is its wire code. */
    public enum FieldCondition {
        ALWAYS,
        ABSENT,
        PRESENT,
        /** The field has the value of the second element. */
        EQUAL
    }

    /** A way to combine sets. The position of a constant is its wire code. */
    public enum Combination {
        UNION,
        INTERSECTION,
        /** The members of the first set that no other set has. */
        DIFFERENCE
    }

    /** States whether an operation reveals stored data, changes it, or both. */
    public enum Access {
        READ,
        WRITE,
        READ_WRITE
    }

    /** The operations. The position of a constant is its wire code, so only append constants. */
    public enum Opcode {
        /** Returns the number of fields. */
        MAP_SIZE(Structure.MAP, Access.READ, 0),
        /** Returns 1 if a field exists. */
        MAP_CONTAINS(Structure.MAP, Access.READ, 0),
        /** Returns the fields that exist, with their values. */
        MAP_GET(Structure.MAP, Access.READ, 0),
        /** Returns some fields and the next cursor. Parameters: count, cursor. */
        MAP_SCAN(Structure.MAP, Access.READ, 2),
        /** Stores the fields, and returns how many are new. */
        MAP_PUT(Structure.MAP, Access.WRITE, 0),
        /** Stores the fields that are absent, and returns their number. */
        MAP_PUT_IF_ABSENT(Structure.MAP, Access.WRITE, 0),
        /** Stores the second field and returns 1 if the first field has the given value. */
        MAP_COMPARE_AND_SET(Structure.MAP, Access.READ_WRITE, 0),
        /** Adds to a decimal field, and returns the sum. Parameter: delta. */
        MAP_INCREMENT(Structure.MAP, Access.READ_WRITE, 1),
        /** Removes the fields, and returns how many existed. */
        MAP_REMOVE(Structure.MAP, Access.WRITE, 0),
        /** Returns the number of members. */
        SET_SIZE(Structure.SET, Access.READ, 0),
        /** Returns 1 if a member exists. */
        SET_CONTAINS(Structure.SET, Access.READ, 0),
        /** Returns some members and the next cursor. Parameters: count, cursor. */
        SET_SCAN(Structure.SET, Access.READ, 2),
        /** Adds the members, and returns how many are new. */
        SET_ADD(Structure.SET, Access.WRITE, 0),
        /** Removes the members, and returns how many existed. */
        SET_REMOVE(Structure.SET, Access.WRITE, 0),
        /** Returns the number of members. */
        SORTED_SET_SIZE(Structure.SORTED_SET, Access.READ, 0),
        /** Returns a member with its score, if it exists. */
        SORTED_SET_SCORE(Structure.SORTED_SET, Access.READ, 0),
        /** Returns the rank of a member, or -1. */
        SORTED_SET_RANK(Structure.SORTED_SET, Access.READ, 0),
        /** Returns the rank of a member in descending order, or -1. */
        SORTED_SET_REVERSE_RANK(Structure.SORTED_SET, Access.READ, 0),
        /** Returns members in ascending order. Parameters: count, first rank. */
        SORTED_SET_RANGE(Structure.SORTED_SET, Access.READ, 2),
        /** Returns members in descending order. Parameters: count, first reverse rank. */
        SORTED_SET_REVERSE_RANGE(Structure.SORTED_SET, Access.READ, 2),
        /** Counts the members in a range. Parameters: minimum and maximum score. */
        SORTED_SET_COUNT(Structure.SORTED_SET, Access.READ, 2),
        /** Returns the members after an optional one, and how many remain. Parameters: count, minimum, maximum. */
        SORTED_SET_SCAN(Structure.SORTED_SET, Access.READ, 3),
        /** Stores the members with their scores, and returns how many are new. */
        SORTED_SET_ADD(Structure.SORTED_SET, Access.WRITE, 0),
        /** Adds to a member's score, and returns the bits of the sum. */
        SORTED_SET_INCREMENT(Structure.SORTED_SET, Access.READ_WRITE, 0),
        /** Removes the members, and returns how many existed. */
        SORTED_SET_REMOVE(Structure.SORTED_SET, Access.WRITE, 0),
        /** Removes and returns the first member. */
        SORTED_SET_POP_MIN(Structure.SORTED_SET, Access.READ_WRITE, 0),
        /** Removes and returns the last member. */
        SORTED_SET_POP_MAX(Structure.SORTED_SET, Access.READ_WRITE, 0),
        /** Returns the number of messages, including delayed ones. */
        QUEUE_SIZE(Structure.QUEUE, Access.READ, 0),
        /** Returns the number of delivered messages without an acknowledgement. */
        QUEUE_IN_FLIGHT(Structure.QUEUE, Access.READ, 0),
        /** Returns 1 once a message may be available. Parameters: wait, visibility timeout, time already waited. */
        QUEUE_AWAIT(Structure.QUEUE, Access.READ, 3),
        /** Appends the values as messages, and returns their ids and their number. A name is a trace context. */
        QUEUE_SEND(Structure.QUEUE, Access.WRITE, 0),
        /** Delivers messages, named by their id and trace context. Parameters: count, visibility timeout. */
        QUEUE_RECEIVE(Structure.QUEUE, Access.READ_WRITE, 2),
        /**
         * Removes the messages whose deliveries are current, and returns their number. The
         * result also has an element for each other delivery, whose number is its index.
         */
        QUEUE_ACKNOWLEDGE(Structure.QUEUE, Access.WRITE, 0),
        /** Restarts the visibility timeout of the current deliveries, and returns their number. */
        QUEUE_EXTEND(Structure.QUEUE, Access.WRITE, 0),
        /** Ends the current deliveries early, and returns their number. */
        QUEUE_RELEASE(Structure.QUEUE, Access.WRITE, 0),
        /** Returns the number of messages that were sent or released with a delay, and are still waiting. */
        QUEUE_DELAYED(Structure.QUEUE, Access.READ, 0),
        /** Stores the values as messages. The number of each element is its delay. */
        QUEUE_SEND_DELAYED(Structure.QUEUE, Access.WRITE, 0),
        /** Ends the current deliveries, hides their messages, and returns their number. Parameter: delay. */
        QUEUE_RELEASE_DELAYED(Structure.QUEUE, Access.WRITE, 1),
        /**
         * Moves the messages whose deliveries are current to another queue of the cache, and returns their number. The
         * name of the first element is that queue's key, and the other elements are the deliveries.
         */
        QUEUE_DEAD_LETTER(Structure.QUEUE, Access.READ_WRITE, 0),
        /** Returns the key's TTL, {@link ClientRequest#TTL_NONE} or {@link #TTL_ABSENT}. Parameter: type. */
        COLLECTION_TTL(Structure.ANY, Access.READ, 1),
        /** Returns 1 if the key exists. Parameters: type, and its new TTL or {@link ClientRequest#TTL_NONE}. */
        COLLECTION_EXPIRE(Structure.ANY, Access.WRITE, 2),
        /** Deletes the key. Parameter: type. */
        COLLECTION_CLEAR(Structure.ANY, Access.WRITE, 1),
        /** Like {@link #COLLECTION_TTL}, for a field. */
        MAP_TTL(Structure.MAP, Access.READ, 0),
        /** Like {@link #COLLECTION_EXPIRE}, for a field. Parameter: TTL. */
        MAP_EXPIRE(Structure.MAP, Access.WRITE, 1),
        /** Like {@link #MAP_PUT}. Parameter: the TTL of the fields. */
        MAP_PUT_EXPIRING(Structure.MAP, Access.WRITE, 1),
        /**
         * Stores a field, or removes it if the element has no value. Returns 1 if the condition was met, and the
         * previous value unless it was the expected one. Parameters: {@link FieldCondition}, and a TTL, which may also
         * be {@link ClientRequest#TTL_NONE} or {@link AtomicOperation#TTL_KEEP}.
         */
        MAP_EXCHANGE(Structure.MAP, Access.READ_WRITE, 2),
        /** Returns distinct random members. Parameters: count, seed. */
        SET_RANDOM(Structure.SET, Access.READ, 2),
        /** Removes and returns random members. Parameters: count, seed. */
        SET_POP(Structure.SET, Access.READ_WRITE, 2),
        /** Returns the given members that exist. */
        SET_SELECT(Structure.SET, Access.READ, 0),
        /**
         * Returns the combination of the sets whose keys, in the same cache, are the names of the elements. Returns
         * {@link #TOO_LARGE} if it does not fit into a reply. Needs a serial level. Parameter: {@link Combination}.
         */
        SET_COMBINE(Structure.SET, Access.READ, 1),
        /** Like {@link #SET_COMBINE}, but replaces the key's set with the combination, and returns nothing. */
        SET_STORE(Structure.SET, Access.READ_WRITE, 1),
        /** Removes members, and returns their number. Parameters: a range. */
        SORTED_SET_REMOVE_RANGE(Structure.SORTED_SET, Access.WRITE, 3),
        /** Removes members, and returns their number. Parameters: minimum and maximum score. */
        SORTED_SET_REMOVE_BY_SCORE(Structure.SORTED_SET, Access.WRITE, 2),
        /** Returns the number of elements. */
        LIST_SIZE(Structure.LIST, Access.READ, 0),
        /** Returns elements in their order. Parameters: count, first index. */
        LIST_RANGE(Structure.LIST, Access.READ, 2),
        /** Returns elements in reverse order. Parameters: count, first index from the end. */
        LIST_REVERSE_RANGE(Structure.LIST, Access.READ, 2),
        /** Returns the index of an element, or {@link #NO_INDEX}. Parameter: 1 to search from the end. */
        LIST_INDEX_OF(Structure.LIST, Access.READ, 1),
        /** Returns 1 once an element may be available. Parameters: wait, time already waited. */
        LIST_AWAIT(Structure.LIST, Access.READ, 2),
        /** Prepends the elements in their order, and returns the size. */
        LIST_ADD_FIRST(Structure.LIST, Access.WRITE, 0),
        /** Appends the elements, and returns the size. */
        LIST_ADD_LAST(Structure.LIST, Access.WRITE, 0),
        /** Inserts the elements, and returns the size or {@link #NO_INDEX}. Parameter: index. */
        LIST_INSERT(Structure.LIST, Access.WRITE, 1),
        /**
         * Stores the first element, and returns 1 and the previous one. Returns 0 if there is a second element that
         * differs from the stored one, or {@link #NO_INDEX}. Parameter: index.
         */
        LIST_SET(Structure.LIST, Access.READ_WRITE, 1),
        /** Like {@link #LIST_SET}, but removes the element. The optional first element is the expected one. */
        LIST_REMOVE_AT(Structure.LIST, Access.READ_WRITE, 1),
        /** Removes occurrences of an element, and returns their number. Parameters: limit, 1 to start at the end. */
        LIST_REMOVE(Structure.LIST, Access.WRITE, 2),
        /** Removes elements, and returns their number. Parameters: a range. */
        LIST_REMOVE_RANGE(Structure.LIST, Access.WRITE, 3),
        /** Removes all other elements, and returns their number. Parameters: a range. */
        LIST_TRIM(Structure.LIST, Access.WRITE, 3),
        /** Removes and returns the first elements. Parameter: count. */
        LIST_POP_FIRST(Structure.LIST, Access.READ_WRITE, 1),
        /** Removes and returns the last elements, in reverse order. Parameter: count. */
        LIST_POP_LAST(Structure.LIST, Access.READ_WRITE, 1);

        private final Structure structure;
        private final Access access;
        private final int parameterCount;

        Opcode(Structure structure, Access access, int parameterCount) {
            this.structure = structure;
            this.access = access;
            this.parameterCount = parameterCount;
        }

        public Structure structure() {
            return structure;
        }

        public Access access() {
            return access;
        }

        public boolean isWrite() {
            return access != Access.READ;
        }

        /** Returns whether this is a long poll, which is answered when there may be something to take. */
        public boolean isAwait() {
            return this == QUEUE_AWAIT || this == LIST_AWAIT;
        }

        /** Returns whether this takes the elements that a {@linkplain #isAwait long poll} has announced. Outside a transaction, the number in its result is that of the clients that still wait. */
        public boolean isTake() {
            return this == QUEUE_RECEIVE || this == LIST_POP_FIRST || this == LIST_POP_LAST;
        }

        /** Returns whether this combines several sets, and is therefore a transaction of its own. */
        public boolean isCombination() {
            return this == SET_COMBINE || this == SET_STORE;
        }

        public int parameterCount() {
            return parameterCount;
        }
    }

    public ViewOperation {
        if (parameters.size() != type.parameterCount()) {
            throw new IllegalArgumentException(type + " needs " + type.parameterCount() + " parameters");
        }
    }

    /** Creates an operation. */
    public static ViewOperation of(Opcode type, List<ViewElement> elements, long... parameters) {
        return new ViewOperation(
                type, elements, Arrays.stream(parameters).boxed().toList());
    }

    /** Returns the elements whose names are further keys of the cache. */
    public List<ViewElement> otherKeys() {
        if (type == Opcode.QUEUE_DEAD_LETTER && !elements.isEmpty()) {
            return elements.subList(0, 1);
        }
        return type.isCombination() ? elements : List.of();
    }

    /** Returns the parameter that stands for a constant, which is its position. */
    public static <E extends Enum<E>> int codeOf(E constant) {
        return Arrays.asList(constant.getDeclaringClass().getEnumConstants()).indexOf(constant);
    }

    /** Returns the constant that a parameter stands for; empty if there is none. */
    public <E extends Enum<E>> Optional<E> constant(int index, Class<E> enumType) {
        E[] constants = enumType.getEnumConstants();
        long code = parameters.get(index);
        return code >= 0 && code < constants.length ? Optional.of(constants[(int) code]) : Optional.empty();
    }
}
