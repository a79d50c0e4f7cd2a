package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.ArrayList;
import java.util.List;

/**
 * Collects the decoded elements of a value in order. Limits their number, because a small payload can encode very many.
 */
final class ElementCollector {

    /** The maximum number of elements in a value, equal to the maximum number of arguments in a request. */
    static final int MAX_ELEMENTS = 1 << 20;

    private final List<byte[]> elements = new ArrayList<>();

    void add(byte[] element) throws DumpException {
        if (elements.size() == MAX_ELEMENTS) {
            throw DumpException.tooManyElements();
        }
        elements.add(element);
    }

    void add(long number) throws DumpException {
        add(Long.toString(number).getBytes(US_ASCII));
    }

    List<byte[]> elements() {
        return elements;
    }
}
