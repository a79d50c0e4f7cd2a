/** Stores the HTTP sessions of servlet applications in Murmur, through Spring Session. */
@NullMarked
package io.murmur.spring.session;

import org.jspecify.annotations.NullMarked;
