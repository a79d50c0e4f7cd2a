/**
 * The audit log of logins, denials and administration (docs/design/operations.md#audit-log).
 *
 * <ul>
 *   <li>{@link io.murmur.security.audit.AuditLog} receives each {@link io.murmur.security.audit.AuditEvent}, which an
 *       {@link io.murmur.security.audit.Actor} creates, and writes it to an
 *       {@link io.murmur.security.audit.AuditOutput}.
 *   <li>{@link io.murmur.security.audit.EventWindow} merges repeated events, and limits their number.
 *   <li>{@link io.murmur.security.audit.AclLog} keeps the latest denials in memory for {@code ACL LOG}.
 * </ul>
 */
@NullMarked
package io.murmur.security.audit;

import org.jspecify.annotations.NullMarked;
