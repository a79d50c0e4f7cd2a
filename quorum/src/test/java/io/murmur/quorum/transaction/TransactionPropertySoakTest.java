package io.murmur.quorum.transaction;

import org.junit.jupiter.api.Tag;

/** Runs {@link TransactionPropertyTest} with more seeds. */
@Tag("soak")
class TransactionPropertySoakTest extends TransactionPropertyTest {

    @Override
    int seeds() {
        return 200;
    }
}
