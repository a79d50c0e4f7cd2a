package io.murmur.cli.admin;

import io.murmur.node.http.api.ChangeStatus;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Implements {@code murmur ring abort}: aborts the ring change in progress. */
@Command(
        name = "abort",
        description = "Abort the ring change in progress. Partitions keep their current owners.",
        footer = {"", "Example: ./murmur ring abort"})
final class AbortCommand extends AdminCommand {

    @Override
    public Integer call() throws IOException, InterruptedException {
        ChangeStatus.Started response = node().change(AdminHttpClient.changeRequest("abort"));
        out().printf("%s; ring epoch %d%n", response.change().description(), response.epoch());
        return 0;
    }
}
