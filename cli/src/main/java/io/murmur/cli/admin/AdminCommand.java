package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import picocli.CommandLine.Mixin;

/** A command that uses the HTTP API of the node that {@code --http} selects. */
abstract class AdminCommand extends Subcommand {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    final AdminHttpClient node() {
        return node;
    }
}
