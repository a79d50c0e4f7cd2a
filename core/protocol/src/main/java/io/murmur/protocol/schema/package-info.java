/** The annotations and limits with which a record declares its wire format. Start with {@link Wire}. */
@NullMarked
package io.murmur.protocol.schema;

import org.jspecify.annotations.NullMarked;
