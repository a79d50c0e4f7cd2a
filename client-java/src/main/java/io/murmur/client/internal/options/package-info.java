/** The option types, and the validation of arguments. */
@NullMarked
package io.murmur.client.internal.options;

import org.jspecify.annotations.NullMarked;
