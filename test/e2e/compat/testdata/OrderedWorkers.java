// Members of a share group, each on a thread:
//
//   OrderedWorkers ADDRESS GROUP TOPIC WORKERS JOB_MS RELEASE_PERCENT [key=value]
//
// See orderedWorkers in share_order_test.go for the output.

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

class OrderedWorkers {
    public static void main(String[] args) {
        for (int i = 0; i < Integer.parseInt(args[3]); i++) {
            int worker = i;
            new Thread(() -> work(worker, args)).start();
        }
    }

    static void report(String event, int worker, long offset) {
        System.out.println(event + " " + worker + " " + offset + " " + ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()));
    }

    static void work(int worker, String[] args) {
        var props = new Properties();
        props.put("bootstrap.servers", args[0]);
        props.put("group.id", args[1]);
        props.put("share.acknowledgement.mode", "explicit");
        for (int i = 6; i < args.length; i++) {
            String[] setting = args[i].split("=", 2);
            props.put(setting[0], setting[1]);
        }

        var consumer = new KafkaShareConsumer<>(props, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(args[2]));
        while (true) {
            try {
                var records = consumer.poll(Duration.ofSeconds(1));
                records.forEach(record -> report("received", worker, record.offset()));
                for (var record : records) {
                    Thread.sleep(Long.parseLong(args[4]));
                    boolean accept = ThreadLocalRandom.current().nextInt(100) >= Integer.parseInt(args[5]);
                    if (accept) {
                        report("accepting", worker, record.offset());
                    }
                    consumer.acknowledge(record, accept ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
                }
                consumer.commitSync();
            } catch (KafkaException | InterruptedException e) {
                System.err.println(e);
            }
        }
    }
}
