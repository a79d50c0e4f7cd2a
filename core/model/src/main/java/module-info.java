/** The data model that nodes and clients share. Not an API for applications. */
module io.murmur.model {
    requires static com.github.luben.zstd_jni;
    requires static org.jspecify;

    exports io.murmur.model;
    exports io.murmur.model.legacy;
    exports io.murmur.model.ring;
    exports io.murmur.model.sketch;
    exports io.murmur.model.stats;
}
