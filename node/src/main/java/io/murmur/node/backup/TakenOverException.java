package io.murmur.node.backup;

import java.io.IOException;

/** Sign that another process saves the changes now. To start this one again would displace the other in turn. */
public final class TakenOverException extends IOException {

    private static final long serialVersionUID = 1L;

    TakenOverException(String location) {
        super("another process saves changes to " + location + " now; run only one backup follow for it");
    }
}
