import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.*;
import java.time.format.DateTimeFormatter;
import java.util.*;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import scala.jdk.javaapi.CollectionConverters;

/** Runs Spark SQL with the REST catalog in its argument. See readers_test.go for the protocol and the notation of values. */
public class SparkReader {
    private static final DateTimeFormatter MICROS = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSS");

    public static void main(String[] args) throws IOException {
        SparkSession spark = SparkSession.builder().master("local[2]")
            .config("spark.ui.enabled", false)
            .config("spark.log.level", "WARN")
            .config("spark.driver.host", "127.0.0.1")
            .config("spark.sql.shuffle.partitions", 2)
            .config("spark.sql.datetime.java8API.enabled", true)
            .config("spark.sql.extensions", "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions")
            .config("spark.sql.catalog.lake", "org.apache.iceberg.spark.SparkCatalog")
            .config("spark.sql.catalog.lake.type", "rest")
            .config("spark.sql.catalog.lake.uri", args[0])
            .config("spark.sql.catalog.lake.cache-enabled", false)
            .getOrCreate();
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            String[] request = line.split("\t");
            Object answer;
            try {
                answer = Map.of("rows", spark.sql(request[1]).collectAsList().stream().map(SparkReader::notation).toList());
            } catch (Exception e) {
                answer = Map.of("error", e.toString());
            }
            new ObjectMapper().writeValue(new File(request[0]), answer);
            System.out.println(request[0]);
        }
    }

    private static Object notation(Object value) {
        if (value == null) return null;
        if (value instanceof Row row) {
            var members = new HashMap<String, Object>();
            for (int i = 0; i < row.size(); i++) {
                if (!row.isNullAt(i)) members.put(row.schema().fields()[i].name(), notation(row.get(i)));
            }
            return members;
        }
        if (value instanceof scala.collection.Map<?, ?> map) {
            var entries = new HashMap<Object, Object>();
            CollectionConverters.asJava(map).forEach((key, item) -> entries.put(notation(key), notation(item)));
            return entries;
        }
        if (value instanceof scala.collection.Seq<?> list) {
            return CollectionConverters.asJava(list).stream().map(SparkReader::notation).toList();
        }
        if (value instanceof Boolean) return "boolean:" + value;
        if (value instanceof Integer || value instanceof Long) return "integer:" + value;
        if (value instanceof BigDecimal decimal) return "decimal:" + decimal.toPlainString();
        if (value instanceof Number number) {
            double d = number.doubleValue();
            return Double.isNaN(d) ? "float:NaN" : "float:%016x".formatted(Double.doubleToLongBits(d));
        }
        if (value instanceof LocalDate) return "date:" + value;
        if (value instanceof LocalDateTime time) return "timestamp:" + MICROS.format(time);
        if (value instanceof Instant time) return "timestamp:" + MICROS.format(time.atOffset(ZoneOffset.UTC)) + "+00:00";
        if (value instanceof byte[] bytes) return "binary:" + HexFormat.of().formatHex(bytes);
        return "string:" + (String) value;
    }
}
