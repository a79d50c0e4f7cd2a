package io.murmur.cli.admin;

import io.murmur.cli.common.Subcommand;
import io.murmur.node.http.api.ChangeStatus;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code murmur ring abort}: aborts the ring change in progress. */
@Command(
        name = "abort",
        description = "Abort the ring change in progress. Partitions keep their current owners.",
        footer = {"", "Example: ./murmur ring abort"})
final class AbortCommand extends Subcommand {

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        ChangeStatus.Started response = node.change(AdminHttpClient.changeRequest("abort"));
        PrintWriter out = out();
        out.printf("%s; ring epoch %d%n", response.change().what(), response.epoch());
        return 0;
    }
}
