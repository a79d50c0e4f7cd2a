package io.murmur.benchmarks.loads;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.fixtures.Processes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The process that sends the loads to one server. Each server has its own, so that clients share no JIT profiles, and
 * so that a baseline uses its own Java client. The first line of input has the {@link Endpoints}, and each further one
 * a {@link Request}. All are JSON, as are the replies.
 */
public final class LoadDriver {
    private static final int MAX_FAILURE_LENGTH = 300;

    /** The parts of a turn, in their order. The first {@code PREPARE} of a row and size creates its data. */
    public enum Step {
        PREPARE,
        RUN,
        CHECK
    }

    /** Asks for a step of a turn that takes {@code nanos}. */
    public record Request(Step step, String row, Size size, long nanos) {}

    /**
     * The result of a step.
     *
     * @param offered false if the server lacks the feature
     * @param failure describes an error or a wrong result
     * @param outcome the result of a successful {@code RUN}
     */
    public record Reply(
            boolean offered,
            @Nullable String failure,
            @Nullable Outcome outcome) {}

    private final Clients clients;

    LoadDriver(Clients clients) {
        this.clients = clients;
    }

    /** Serves Murmur or Valkey. */
    public static void main(String[] arguments) {
        serve(LoadDriver::connect);
    }

    static JavaClient connect(Endpoints endpoints) {
        return endpoints.kind() == Endpoints.Kind.MURMUR
                ? new MurmurJavaClient(endpoints)
                : new RedissonJavaClient(endpoints);
    }

    /** Answers requests until the end of the standard input, and then exits. */
    public static void serve(Function<Endpoints, JavaClient> javaClients) {
        // Logs must not mix with the replies.
        PrintStream replies = System.out;
        System.setOut(System.err);
        ObjectMapper json = new ObjectMapper();
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        try {
            Endpoints endpoints = json.readValue(requests.readLine(), Endpoints.class);
            LoadDriver driver = new LoadDriver(
                    new Clients(endpoints, javaClients, arguments -> launch(endpoints.home(), arguments)));
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                replies.println(json.writeValueAsString(driver.answer(json.readValue(line, Request.class))));
            }
        } catch (IOException e) {
            System.err.println("cannot read a request of the benchmark: " + e);
        }
        // The threads of the clients would keep the process alive.
        System.exit(0);
    }

    /** Runs the launcher of a release, because that of a checkout first looks for changed sources. */
    private static String launch(String home, List<String> arguments) throws IOException {
        String script = "source \"$0/cli/bin/murmur\" && select_build \"$0/cli/target\" && launch \"$@\"";
        return Processes.run(new ProcessBuilder(Stream.concat(Stream.of("bash", "-c", script, home), arguments.stream())
                .toList()));
    }

    Reply answer(Request request) {
        try {
            Size size = request.size();
            Data data = clients.shared(Data.class, size, () -> new Data(size));
            Load load = clients.shared(
                    Load.class,
                    List.of(request.row(), size),
                    () -> Rows.named(request.row()).factory().create(clients, data));
            Outcome outcome = null;
            switch (request.step()) {
                case PREPARE -> load.prepare();
                case RUN -> outcome = load.run(Duration.ofNanos(request.nanos()));
                case CHECK -> load.check();
            }
            return new Reply(true, null, outcome);
        } catch (NotOfferedException e) {
            return new Reply(false, null, null);
        } catch (Exception | AssertionError | LinkageError e) {
            String cause = (e instanceof ExecutionException && e.getCause() != null ? e.getCause() : e).toString();
            return new Reply(true, cause.substring(0, Math.min(cause.length(), MAX_FAILURE_LENGTH)), null);
        }
    }
}
