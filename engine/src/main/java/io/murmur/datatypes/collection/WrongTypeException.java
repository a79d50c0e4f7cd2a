package io.murmur.datatypes.collection;

/** Thrown when a key holds another type of value than the operation needs. */
public final class WrongTypeException extends RuntimeException {

    public WrongTypeException() {
        super("the key holds another type of value", null, false, false);
    }
}
