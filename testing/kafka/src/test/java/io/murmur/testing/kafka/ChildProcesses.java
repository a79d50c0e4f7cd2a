package io.murmur.testing.kafka;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts child processes for a test and kills them on close. Their output goes to {@code target/logs}. */
final class ChildProcesses implements AutoCloseable {

    private final List<Process> started = new ArrayList<>();

    static Path log(String name) throws IOException {
        return Files.createDirectories(Path.of("target", "logs")).resolve(name + ".log");
    }

    static Process start(String name, List<String> command) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(name).toFile()))
                .start();
    }

    /** Starts a JVM with the entries of the current class path whose file names match {@code classPathFilter}. */
    Process java(String name, Predicate<String> classPathFilter, String... classAndArguments) throws IOException {
        String path = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(part -> classPathFilter.test(Path.of(part).getFileName().toString()))
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command = new ArrayList<>(List.of(
                System.getProperty("java.home") + "/bin/java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-cp", path));
        command.addAll(List.of(classAndArguments));
        started.add(start(name, command));
        return started.getLast();
    }

    static void kill(Process process) {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public void close() {
        started.forEach(ChildProcesses::kill);
    }
}
