package io.brolga.junit;

import java.nio.file.Path;
import java.time.Duration;
import java.util.*;
import org.junit.jupiter.api.extension.*;

/**
 * A disposable Kafka-compatible broker for {@code @RegisterExtension}. In a static field, the tests of a class share the broker, and in
 * an instance field, each test has its own. It starts before them, or earlier if it is used, and deletes its data after them or when
 * the JVM ends. An invalid command throws IllegalArgumentException, and a failed or closed broker throws IllegalStateException.
 */
public final class BrolgaExtension implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, AutoCloseable {
    /** The count of a fault that applies until it is removed. */
    public static final int UNLIMITED = -1;

    private final List<String> arguments = new ArrayList<>();
    private Duration timeout = Duration.ofMinutes(2);
    private final Set<ExtensionContext> users = new HashSet<>(); // the classes and tests that are running
    private Server server; // null before the first use
    private boolean ended; // by JUnit; if the field belongs to a base class, the next subclass may use it before beforeAll

    /** Sets a broker configuration key, as in server.properties. The schema.registry.listener "none" disables the registry. */
    public BrolgaExtension config(String key, Object value) {
        return option("--override=" + key + "=" + value);
    }

    /** Creates a topic with optional configs, such as "retention.ms=7d". */
    public BrolgaExtension topic(String name, int partitions, String... configs) {
        return option("--topic=" + name + ":" + partitions + (configs.length > 0 ? ":" : "") + String.join(":", configs));
    }

    /** Creates the resources in a file for {@code brolga apply}. */
    public BrolgaExtension apply(Path file) {
        return option("--apply=" + file);
    }

    /** Runs a cluster of nodes with the IDs 1 to count. */
    public BrolgaExtension nodes(int count) {
        return option("--nodes=" + count);
    }

    /** Gives this number of replicas to every topic that asks for more. */
    public BrolgaExtension maxReplicationFactor(int replicas) {
        return option("--max-replication-factor=" + replicas);
    }

    /** Sets how long to wait for the first start. The default is two minutes. */
    public BrolgaExtension timeout(Duration timeout) {
        this.timeout = timeout;
        return this;
    }

    /** Returns the value for the client setting {@code bootstrap.servers}. */
    public String bootstrapServers() {
        return get("bootstrapServers");
    }

    /** Returns the value for the serializer setting {@code schema.registry.url}, or null without a registry. */
    public String schemaRegistryUrl() {
        return get("schemaRegistryUrl");
    }

    /** Returns a field of the broker's ready message, such as "httpProxyUrl", or a listener's address by name, or null. */
    public String get(String field) {
        return server().ready.get(field);
    }

    /** Returns the warnings and errors of the broker. */
    public synchronized String log() {
        return (ended ? server : server()).log();
    }

    /** Applies a fault, which has the fields api, topic, partition, clientId, group, count, error, delayMs and dropResponse. */
    public Fault inject(Map<String, ?> fault) {
        return new Fault(server(), server().call(Map.of("op", "inject", "fault", fault)).get("id"));
    }

    /** Removes all faults. */
    public void clearFaults() {
        server().call(Map.of("op", "clear"));
    }

    /** Shuts down the given nodes, or all nodes. They refuse connections, and keep their ports and their data. */
    public void stopNodes(int... ids) {
        server().call(Map.of("op", "stop", "nodes", Arrays.stream(ids).boxed().toList()));
    }

    /** Starts the given nodes, or all nodes, and waits until the cluster is usable. It does not wait while most nodes are stopped. */
    public void startNodes(int... ids) {
        server().call(Map.of("op", "start", "nodes", Arrays.stream(ids).boxed().toList()));
    }

    /** Stops those of the given nodes, or of all nodes, that are running, and then acts as {@link #startNodes}. */
    public void restartNodes(int... ids) {
        server().call(Map.of("op", "restart", "nodes", Arrays.stream(ids).boxed().toList()));
    }

    /** Stops the broker and deletes its data. Further calls do nothing. */
    @Override
    public synchronized void close() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    public synchronized void beforeAll(ExtensionContext context) {
        users.add(context);
        server();
    }

    @Override
    public synchronized void afterAll(ExtensionContext context) {
        if (users.remove(context) && users.isEmpty()) {
            close();
            ended = true;
        }
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        beforeAll(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        afterAll(context);
    }

    private synchronized Server server() {
        if (server == null || ended) {
            server = new Server(arguments, timeout);
            ended = false;
        }
        return server;
    }

    private synchronized BrolgaExtension option(String argument) {
        if (server != null) {
            throw new IllegalStateException("the broker has already started; set its options before you use it");
        }
        arguments.add(argument);
        return this;
    }
}
