@NullMarked
package io.murmur.simulation.listappend;

import org.jspecify.annotations.NullMarked;
