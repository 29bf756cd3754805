package example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs a disposable brolga broker for the tests of a class:
 *
 * <pre>
 * &#64;RegisterExtension
 * static final BrolgaExtension BROLGA = new BrolgaExtension();
 * </pre>
 *
 * The broker also stops, and deletes its data, if the JVM is killed.
 */
public final class BrolgaExtension implements BeforeAllCallback, AfterAllCallback {
    private final Map<String, String> config;
    private ExtensionContext owner; // the outermost class; @Nested classes share its broker
    private Process process;
    private JsonNode addresses;

    public BrolgaExtension() {
        this(Map.of());
    }

    /** Creates an extension whose broker has the given configuration keys. */
    public BrolgaExtension(Map<String, String> config) {
        this.config = config;
    }

    /** Returns the value for the client setting {@code bootstrap.servers}. */
    public String bootstrapServers() {
        return get("bootstrapServers");
    }

    /** Returns a field of the line that the broker prints when it is ready, such as {@code schemaRegistryUrl}. */
    public String get(String field) {
        return addresses.required(field).asText();
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException, InterruptedException {
        if (owner != null) {
            return;
        }
        List<String> command = new ArrayList<>(List.of(System.getenv().getOrDefault("BROLGA", "brolga"), "server", "--ephemeral"));
        config.forEach((key, value) -> command.addAll(List.of("--override", key + "=" + value)));
        process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        owner = context;
        String line = process.inputReader().readLine();
        if (line == null) {
            throw new IllegalStateException("brolga exited with code " + process.waitFor() + "; see its standard error");
        }
        addresses = new ObjectMapper().readTree(line);
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
        if (context == owner) {
            owner = null;
            process.destroy();
            process.waitFor();
        }
    }
}
