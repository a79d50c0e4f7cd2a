package io.murmur.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Implements {@code murmur abort}: aborts the ring change in progress. */
@Command(
        name = "abort",
        mixinStandardHelpOptions = true,
        description = "Abort the ring change in progress. Partitions keep their current owners.",
        footer = {"", "Example: ./murmur abort"})
public final class AbortCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private AdminHttpClient node = new AdminHttpClient();

    @Override
    public Integer call() throws IOException, InterruptedException {
        JsonNode response = node.change(AdminHttpClient.JSON.createObjectNode().put("change", "abort"));
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "%s; ring epoch %d%n",
                response.path("what").asText(), response.path("epoch").asLong());
        out.flush();
        return 0;
    }
}
