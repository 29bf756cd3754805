// A Flink job that copies a topic exactly once:
//
//   Copier ADDRESS FROM TO CHECKPOINTS
//
// Uses a KafkaSource and a KafkaSink with DeliveryGuarantee.EXACTLY_ONCE, which commits a
// transaction at each checkpoint. Resumes from the latest checkpoint in CHECKPOINTS, if any,
// and prints "restored PATH" or "new". Runs until standard input is closed.

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Copier {
    public static void main(String[] args) throws Exception {
        Configuration c = new Configuration();
        c.setString("execution.checkpointing.interval", "500 ms");
        c.setString("execution.checkpointing.dir", Path.of(args[3]).toUri().toString());
        c.setString("execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
        c.setString("execution.checkpointing.num-retained", "3");
        c.setString("restart-strategy.type", "fixed-delay");
        c.setString("restart-strategy.fixed-delay.attempts", "1000");
        c.setString("restart-strategy.fixed-delay.delay", "500 ms");
        c.setString("taskmanager.memory.network.min", "16 mb");
        c.setString("taskmanager.memory.network.max", "16 mb");
        c.setString("taskmanager.memory.managed.size", "16 mb");
        Optional<Path> last = last(Path.of(args[3]));
        last.ifPresent(path -> c.setString("execution.state-recovery.path", path.toUri().toString()));
        System.out.println(last.map(path -> "restored " + path).orElse("new"));

        StreamExecutionEnvironment env = StreamExecutionEnvironment.createLocalEnvironment(2, c);
        KafkaSource<String> source = KafkaSource.<String>builder()
            .setBootstrapServers(args[0]).setTopics(args[1]).setGroupId("copier")
            .setStartingOffsets(OffsetsInitializer.earliest())
            .setProperty("isolation.level", "read_committed")
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
        KafkaSink<String> sink = KafkaSink.<String>builder()
            .setBootstrapServers(args[0])
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix("copier")
            .setProperty("transaction.timeout.ms", "600000") // longer than any restart
            .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder()
                .setTopic(args[2])
                .setKeySerializationSchema(new SimpleStringSchema())
                .setValueSerializationSchema(new SimpleStringSchema())
                .build())
            .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "from").uid("from")
            .sinkTo(sink).uid("to");
        env.executeAsync("copier");
        while (System.in.read() >= 0) { }
        System.exit(0);
    }

    /** The newest complete checkpoint: a directory chk-N with a file _metadata. */
    static Optional<Path> last(Path checkpoints) throws IOException {
        try (Stream<Path> files = Files.walk(checkpoints)) {
            return files.filter(file -> file.endsWith("_metadata"))
                .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
                .map(Path::getParent);
        }
    }
}
