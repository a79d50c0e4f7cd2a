package io.murmur.datatypes.operation;

/** Rejects an operation without changing its collection. The client receives the message as a bad request. */
final class InvalidOperationException extends RuntimeException {

    InvalidOperationException(String message) {
        super(message, null, false, false);
    }
}
