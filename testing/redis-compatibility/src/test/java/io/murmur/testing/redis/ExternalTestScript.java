package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Runs a self-checking Node.js or Python script, and notifies it of server faults through standard input. */
final class ExternalTestScript {

    private static final int SECONDS = 300;

    private ExternalTestScript() {}

    /**
     * Runs the script and asserts that it passes.
     *
     * @param ready the line that the script prints to request the next event
     * @param events actions that each return a line to send to the script; its input is closed after the last one
     */
    static void run(List<String> command, String ready, List<Callable<String>> events) throws Exception {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.onExit().completeOnTimeout(process, SECONDS, TimeUnit.SECONDS).thenAccept(Process::destroyForcibly);
        List<String> output = new ArrayList<>();
        Iterator<Callable<String>> next = events.iterator();
        try (BufferedReader from = process.inputReader(StandardCharsets.UTF_8);
                BufferedWriter to = process.outputWriter(StandardCharsets.UTF_8)) {
            for (String line = from.readLine(); line != null; line = from.readLine()) {
                output.add(line);
                if (!line.equals(ready)) {
                    continue;
                }
                if (next.hasNext()) {
                    to.write(next.next().call());
                    to.newLine();
                    to.flush();
                } else {
                    process.getOutputStream().close();
                }
            }
        } finally {
            process.destroyForcibly();
        }
        String all = String.join("\n", output);
        assertThat(next).as(all).isExhausted();
        assertThat(output).as(all).endsWith("PASSED");
        assertThat(process.waitFor()).isZero();
    }
}
