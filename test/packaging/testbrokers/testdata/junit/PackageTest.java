import static org.junit.jupiter.api.Assertions.*;

import io.brolga.junit.BrolgaExtension;
import io.brolga.junit.Fault;
import java.nio.file.*;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.extension.RegisterExtension;

class PackageTest {
    @RegisterExtension
    static final BrolgaExtension SHARED = new BrolgaExtension().topic("c", 2, "cleanup.policy=compact", "retention.ms=1d");

    // Spring may ask for the address before any callback.
    static final String EARLY_ADDRESS = SHARED.bootstrapServers();
    static final List<Path> OWN_DIRS = new ArrayList<>();

    @AfterAll
    static void eachTestHadItsOwnBroker() {
        assertEquals(2, Set.copyOf(OWN_DIRS).size());
        OWN_DIRS.forEach(dir -> assertFalse(Files.exists(dir)));
        assertEquals(EARLY_ADDRESS, SHARED.bootstrapServers());
        SHARED.clearFaults(); // it has outlived the tests and the nested class
    }

    @Nested
    class InstanceField {
        @RegisterExtension
        final BrolgaExtension own = new BrolgaExtension().config("schema.registry.listener", "none");

        @RepeatedTest(2)
        void hasItsOwnBroker() {
            assertNotEquals(SHARED.bootstrapServers(), own.bootstrapServers());
            assertNull(own.get("schemaRegistryUrl"));
            OWN_DIRS.add(Path.of(own.get("dataDir")));
        }
    }

    @Test
    void topicConfigs() throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", SHARED.get("PLAINTEXT")))) {
            var topic = new ConfigResource(ConfigResource.Type.TOPIC, "c");
            var configs = admin.describeConfigs(List.of(topic)).all().get().get(topic);
            assertEquals("compact", configs.get("cleanup.policy").value());
            assertEquals("86400000", configs.get("retention.ms").value());
            assertEquals(2, admin.describeTopics(List.of("c")).allTopicNames().get().get("c").partitions().size());
        }
    }

    @Test
    void faults() {
        ScenariosTest.assertFails(IllegalArgumentException.class, "unknown error \"<\\\"\\\\\\n$é>\"",
                () -> SHARED.inject(Map.of("api", "Produce", "error", "<\"\\\n$é>")));
        ScenariosTest.assertFails(IllegalArgumentException.class, "unknown field", () -> SHARED.inject(Map.of("delay", 1)));
        Fault first = SHARED.inject(Map.of("api", "Produce", "dropResponse", true, "delayMs", 0.5, "count", 3));
        Fault second = SHARED.inject(Map.of("api", "Produce", "error", 19, "count", BrolgaExtension.UNLIMITED));
        assertEquals(3, first.remaining());
        first.close();
        assertEquals(List.of(0, BrolgaExtension.UNLIMITED), List.of(first.remaining(), second.remaining()));
        SHARED.clearFaults();
        assertEquals(0, second.remaining());
    }

    @Test
    void mistakes() {
        var failure = IllegalStateException.class;
        ScenariosTest.assertFails(failure, "Invalid value many", new BrolgaExtension().config("num.partitions", "many")::log);
        ScenariosTest.assertFails(failure, "did not start", new BrolgaExtension().nodes(3).timeout(Duration.ZERO)::log);
        ScenariosTest.assertFails(failure, "already started", () -> SHARED.nodes(3));
        var broker = new BrolgaExtension();
        Fault fault = broker.inject(Map.of("api", "Produce", "error", 19));
        broker.close();
        broker.close();
        fault.close();
        ScenariosTest.assertFails(failure, "use stopNodes instead", broker::startNodes);
    }

    @Test
    void theNextSubclassGetsALiveBrokerBeforeItsCallbacks() {
        try (var inherited = new BrolgaExtension()) {
            inherited.beforeAll(null);
            String first = inherited.get("dataDir");
            inherited.afterAll(null);
            String second = inherited.get("dataDir");
            inherited.beforeAll(null);
            assertNotEquals(first, second);
            assertEquals(second, inherited.get("dataDir"));
        }
    }

    @Test
    void theExecutableIsPrivate() throws Exception {
        Path executable = Path.of(ProcessHandle.of(Long.parseLong(SHARED.get("pid"))).orElseThrow().info().command().orElseThrow());
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(executable.getParent())));
    }
}
