package io.murmur.security;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * A parsed YAML file with the line of each element, for error messages.
 *
 * @param root a missing or null node if the file has no content
 */
public record YamlFile(Path path, JsonNode root, Map<JsonPointer, Integer> lines) {

    /** Rejects duplicate keys, because the last one would otherwise win silently. Creating it takes about 250 ms. */
    private static final YAMLMapper YAML = YAMLMapper.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    /**
     * Parses a file.
     *
     * @param syntaxAdvice ends the message of a syntax error
     * @throws IOException if the file is unreadable or not YAML; the message has the file and the line, but does not
     *     quote the line, which may contain a secret
     */
    public static YamlFile read(Path path, String syntaxAdvice) throws IOException {
        try {
            String text = Files.readString(path);
            Map<JsonPointer, Integer> lines = new HashMap<>();
            try (JsonParser parser = YAML.createParser(text)) {
                while (parser.nextToken() != null) {
                    lines.putIfAbsent(
                            parser.getParsingContext().pathAsPointer(),
                            parser.currentTokenLocation().getLineNr());
                }
            }
            return new YamlFile(path, YAML.readTree(text), lines);
        } catch (NoSuchFileException e) {
            throw new IOException(path + " cannot be read: there is no such file", e);
        } catch (JacksonException e) {
            throw new IOException(path + ":" + describe(e) + "; " + syntaxAdvice);
        } catch (IOException e) {
            throw new IOException(path + " cannot be read: " + e, e);
        }
    }

    private static String describe(JacksonException error) {
        if (error.getCause() instanceof MarkedYAMLException yaml) {
            // The parser notices some errors, such as a missing colon or quote, only in a later line.
            String context = yaml.getContextMark() == null
                    ? ""
                    : " " + yaml.getContext() + " that starts in line "
                            + (yaml.getContextMark().getLine() + 1);
            return (yaml.getProblemMark().getLine() + 1) + ": not valid YAML: " + yaml.getProblem() + context;
        }
        int line = error.getLocation() == null ? 1 : error.getLocation().getLineNr();
        return line + ": not valid YAML: " + error.getOriginalMessage();
    }

    /** Returns the position of an element as {@code file:line}. */
    public String locate(JsonPointer element) {
        return path + ":" + lines.getOrDefault(element, 1);
    }
}
