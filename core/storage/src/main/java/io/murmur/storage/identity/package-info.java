/**
 * Files that identify a data directory: the node id ({@link io.murmur.storage.identity.NodeIdFile}), and the generation
 * history ({@link io.murmur.storage.identity.GenerationHistory}) that reveals a copied directory.
 */
@NullMarked
package io.murmur.storage.identity;

import org.jspecify.annotations.NullMarked;
