// A Kafka Streams application that counts postings per account exactly once:
//
//   Ledger ADDRESS APPLICATION STATE-DIRECTORY INPUT OUTPUT [KEY=VALUE...]
//
// Each INPUT record is a posting, "account id". Postings are repartitioned by account and
// counted in a changelog-backed store, and each produces "number id" in OUTPUT. Prints
// "state NAME" on every state change. Runs until standard input is closed. The last
// arguments override its configuration.

import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;

public class Ledger {
    static final PrintStream out = new PrintStream(System.out, true);

    public static void main(String[] args) throws IOException {
        Properties props = new Properties();
        props.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, args[0]);
        props.put(StreamsConfig.APPLICATION_ID_CONFIG, args[1]);
        props.put(StreamsConfig.STATE_DIR_CONFIG, args[2]);
        props.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        props.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        props.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        // Send records well before the commit, so that a crash leaves uncommitted records in the log.
        props.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, "300");
        props.put("producer.linger.ms", "5");
        props.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, "2");
        props.put("statestore.cache.max.bytes", "0"); // emit every count, not only the last one per commit
        props.put("consumer.auto.offset.reset", "earliest");
        for (int i = 5; i < args.length; i++) {
            String[] setting = args[i].split("=", 2);
            props.put(setting[0], setting[1]);
        }
        if (!"streams".equals(props.get(StreamsConfig.GROUP_PROTOCOL_CONFIG))) {
            props.put("consumer.session.timeout.ms", "6000"); // otherwise the broker sets it
        }

        StreamsBuilder builder = new StreamsBuilder();
        KStream<String, String> postings = builder.stream(args[3]);
        postings.groupBy((key, posting) -> posting.split(" ")[0], Grouped.as("accounts"))
            .aggregate(() -> "0 -", Ledger::count, Materialized.as("ledger"))
            .toStream()
            .to(args[4]);

        KafkaStreams streams = new KafkaStreams(builder.build(), props);
        streams.setStateListener((now, before) -> out.println("state " + now));
        streams.start();
        while (System.in.read() >= 0) { }
        streams.close(Duration.ofSeconds(20));
    }

    static String count(String account, String posting, String last) {
        long number = Long.parseLong(last.split(" ")[0]) + 1;
        return number + " " + posting.split(" ")[1];
    }
}
