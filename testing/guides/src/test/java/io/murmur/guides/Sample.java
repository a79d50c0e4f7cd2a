package io.murmur.guides;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A block of code in the documentation.
 *
 * @param page the file name, without its extension
 * @param line the number of the code's first line in the file
 */
record Sample(String page, int line, String language, String code) {

    Sample {
        code = code.stripTrailing().stripIndent() + "\n";
    }

    private static final Path ROOT = Path.of("../..");
    private static final Pattern FENCED = Pattern.compile("(?ms)^ *```(\\w*)[^\n]*\n(.*?)^ *```$");
    private static final Pattern HERE_DOCUMENT = Pattern.compile("(?ms)\\.(java) <<'END'\n(.*?)^END$");
    private static final Pattern JAVADOC = Pattern.compile("(?s)<pre>\\{@code\n(.*?)}</pre>");

    /** Returns the samples of the README, the tutorial and all guides, and the one that introduces the API. */
    static Stream<Sample> all() throws IOException {
        List<Path> files = new ArrayList<>(List.of(ROOT.resolve("README.md"), ROOT.resolve("docs/getting-started.md")));
        try (Stream<Path> guides = Files.walk(ROOT.resolve("docs/guides"))) {
            guides.filter(file -> file.toString().endsWith(".md")).sorted().forEach(files::add);
        }
        List<Sample> samples = new ArrayList<>();
        for (Path file : files) {
            String page = file.getFileName().toString().replace(".md", "");
            String text = Files.readString(file);
            Stream.of(FENCED, HERE_DOCUMENT)
                    .flatMap(pattern -> pattern.matcher(text).results())
                    .forEach(match -> samples.add(
                            new Sample(page, lineAt(text, match.start(2)), match.group(1), match.group(2))));
        }
        String api = Files.readString(ROOT.resolve("client-java/src/main/java/io/murmur/client/MurmurClient.java"));
        MatchResult first = JAVADOC.matcher(api).results().findFirst().orElseThrow();
        samples.add(new Sample(
                "MurmurClient",
                lineAt(api, first.start(1)),
                "java",
                first.group(1).replaceAll("(?m)^ \\*", "")));
        return samples.stream();
    }

    private static int lineAt(String text, int offset) {
        return (int) text.substring(0, offset).lines().count() + 1;
    }

    boolean isJava() {
        return language.equals("java");
    }

    /** Returns whether the code declares methods or classes, as opposed to being a sequence of statements. */
    boolean isDeclarations() {
        return Pattern.compile("(?m)^(@|public |class )").matcher(code).find();
    }

    String className() {
        return page.replace('-', '_') + "_" + line;
    }

    /** Returns a subclass of the page's fixture that contains the code, on the same lines as in the page. */
    String source() {
        Class<?> fixture = Arrays.stream(Pages.class.getDeclaredClasses())
                .filter(type -> type.getSimpleName().equalsIgnoreCase(page.replace("-", "") + "Page"))
                .findAny()
                .orElse(Page.class);
        Pattern ownImport = Pattern.compile("(?m)^import (.*);");
        String imports = Stream.concat(
                        Stream.of(Page.class, fixture)
                                .flatMap(type -> Stream.ofNullable(type.getAnnotation(Page.Imports.class)))
                                .flatMap(annotation -> Arrays.stream(annotation.value())),
                        ownImport.matcher(code).results().map(match -> match.group(1)))
                .map(name -> "import " + name + ";")
                .collect(Collectors.joining());
        String body = "\n".repeat(line - 1) + ownImport.matcher(code).replaceAll("");
        return imports + "public class " + className() + " extends " + fixture.getCanonicalName() + " {"
                + (isDeclarations()
                        ? body.replaceAll("(?m)^(public )?class ", "public static class ")
                        : "public void run() throws Exception {" + body + "}")
                + "}";
    }

    @Override
    public String toString() {
        return page + ":" + line;
    }
}
