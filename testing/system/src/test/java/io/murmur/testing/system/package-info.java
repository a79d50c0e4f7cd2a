/**
 * System tests: real node processes under load, with injected faults. They check guarantees and never speed. Tests
 * tagged {@code slow} run in the gate; tests tagged {@code soak} run only in the full suite.
 */
@NullMarked
package io.murmur.testing.system;

import org.jspecify.annotations.NullMarked;
