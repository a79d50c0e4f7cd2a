/**
 * Checks the architecture rules that Maven's module dependencies cannot express, on the bytecode of all modules.
 * <ul>
 *   <li>{@link io.murmur.architecture.ArchitectureTest} defines the rules.
 *   <li>{@link io.murmur.architecture.Determinism} lists the APIs that protocol code must not use.
 *   <li>{@link io.murmur.architecture.RuleViolations} breaks rules on purpose, to verify that violations are detected.
 * </ul>
 */
@NullMarked
package io.murmur.architecture;

import org.jspecify.annotations.NullMarked;
