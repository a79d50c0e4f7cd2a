package io.murmur.node.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The destination of the audit log.
 *
 * @param directory the directory of its files, or null for standard output
 * @param maxBytes the maximum size of all files together
 */
public record AuditSettings(@Nullable Path directory, long maxBytes) {}
