/**
 * Files that identify a data folder: the node's id ({@link io.murmur.storage.identity.Identity}) and the generations
 * that have run on the folder ({@link io.murmur.storage.identity.Lives}), by which a copied folder is detected.
 */
@NullMarked
package io.murmur.storage.identity;

import org.jspecify.annotations.NullMarked;
