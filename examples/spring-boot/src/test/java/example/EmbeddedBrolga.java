package example;

import io.brolga.junit.BrolgaExtension;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.KafkaException;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactories;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Replaces {@code @EmbeddedKafka} in a test with a Spring context. The attributes have the same meanings and defaults. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ContextCustomizerFactories(EmbeddedBrolga.Factory.class)
public @interface EmbeddedBrolga {
    String[] topics() default {};

    int partitions() default 2;

    int count() default 1;

    String[] brokerProperties() default {};

    String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

    /** Spring calls this for each annotated class. */
    final class Factory implements ContextCustomizerFactory {
        @Override
        public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
            return new Customizer(TestContextAnnotationUtils.findMergedAnnotation(test, EmbeddedBrolga.class));
        }
    }

    /** Starts the broker before any bean needs it. This is a record, so that classes with equal annotations can share a context. */
    record Customizer(EmbeddedBrolga options) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            Broker broker = new Broker(options, context.getEnvironment());
            System.setProperty(Broker.SPRING_EMBEDDED_KAFKA_BROKERS, broker.getBrokersAsString());
            System.setProperty(options.bootstrapServersProperty(), broker.getBrokersAsString());
            ((GenericApplicationContext) context).registerBean(Broker.BEAN_NAME, Broker.class, () -> broker);
        }
    }

    /** The injected broker. It inherits Spring's utility methods, but never starts Kafka. */
    final class Broker extends EmbeddedKafkaKraftBroker {
        private final BrolgaExtension brolga = new BrolgaExtension();
        private final Set<String> topics = ConcurrentHashMap.newKeySet();
        private final short replicas;

        Broker(EmbeddedBrolga options, Environment environment) {
            super(options.count(), options.partitions());
            replicas = (short) options.count();
            Map<String, String> config = new HashMap<>(Map.of("num.partitions", String.valueOf(options.partitions())));
            for (String property : options.brokerProperties()) {
                String[] pair = environment.resolveRequiredPlaceholders(property).split("=", 2);
                if (pair.length != 2) {
                    throw new IllegalArgumentException("write the broker property '" + property + "' as key=value");
                }
                config.put(pair[0].strip(), pair[1].strip());
            }
            config.forEach(brolga::config);
            brolga.nodes(options.count());
            addTopics(Arrays.stream(options.topics()).map(environment::resolveRequiredPlaceholders).toArray(String[]::new));
        }

        @Override
        public void afterPropertiesSet() {
            // The inherited method would start Kafka.
        }

        @Override
        public void destroy() {
            brolga.close();
        }

        @Override
        public String getBrokersAsString() {
            return brolga.bootstrapServers();
        }

        @Override
        public Set<String> getTopics() {
            return Set.copyOf(topics);
        }

        @Override
        public void addTopics(String... names) {
            addTopics(withDefaults(names));
        }

        @Override
        public void addTopics(NewTopic... added) {
            addTopicsWithResults(added).forEach((name, failure) -> {
                if (failure != null) {
                    throw new KafkaException("failed to create topic " + name, failure);
                }
            });
        }

        @Override
        public Map<String, Exception> addTopicsWithResults(String... names) {
            return addTopicsWithResults(withDefaults(names));
        }

        @Override
        public Map<String, Exception> addTopicsWithResults(NewTopic... added) {
            Map<String, Exception> failures = new HashMap<>();
            doWithAdmin(admin -> admin.createTopics(List.of(added)).values().forEach((name, result) -> {
                topics.add(name); // as in Spring, a test may then consume a topic that already existed
                try {
                    result.get();
                    failures.put(name, null);
                } catch (ExecutionException | InterruptedException e) {
                    failures.put(name, e);
                }
            }));
            return failures;
        }

        @Override
        public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
            consumeFromAllEmbeddedTopics(consumer, false);
        }

        @Override
        public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd) {
            consumeFromEmbeddedTopics(consumer, seekToEnd, topics.toArray(String[]::new));
        }

        @Override
        public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd, String... names) {
            // Spring's method needs no running broker, but checks the names against a private list that only its constructor can fill.
            new EmbeddedKafkaKraftBroker(1, 1, topics.toArray(String[]::new)).consumeFromEmbeddedTopics(consumer, seekToEnd, names);
        }

        private NewTopic[] withDefaults(String... names) {
            return Arrays.stream(names).map(name -> new NewTopic(name, getPartitionsPerTopic(), replicas)).toArray(NewTopic[]::new);
        }
    }
}
