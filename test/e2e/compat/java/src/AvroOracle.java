import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/**
 * Evaluates schema pairs with Apache Avro. An input line has a reader schema, a writer schema and a base64 record, separated by tabs.
 * An output line has the incompatibility types, both schemas as Avro prints them, the record as JSON, and why the reader cannot read it.
 */
public class AvroOracle {
    public static void main(String[] args) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream out = new PrintStream(new BufferedOutputStream(System.out), false, StandardCharsets.UTF_8);
        for (String line; (line = in.readLine()) != null; ) {
            String[] fields = line.split("\t", -1);
            Schema reader = new Schema.Parser().parse(fields[0]);
            Schema writer = new Schema.Parser().parse(fields[1]);
            byte[] record = Base64.getDecoder().decode(fields[2]);
            out.println(String.join("\t", incompatibilities(reader, writer), reader.toString(), writer.toString(), json(writer, record),
                readError(reader, writer, record)));
        }
        out.flush();
    }

    static String incompatibilities(Schema reader, Schema writer) {
        try {
            return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult().getIncompatibilities().stream()
                .map(i -> i.getType().toString()).collect(Collectors.joining(" "));
        } catch (RuntimeException e) { // a field's aliases match several fields; Confluent's registry treats that as incompatible
            return "EXCEPTION";
        }
    }

    static String readError(Schema reader, Schema writer, byte[] record) {
        try {
            // The fast reader of Avro 1.12.1 fails on a union whose default is an empty array.
            GenericData data = new GenericData().setFastReaderEnabled(false);
            new GenericDatumReader<>(writer, reader, data).read(null, DecoderFactory.get().binaryDecoder(record, null));
            return "";
        } catch (IOException | RuntimeException | StackOverflowError e) {
            return e.toString().replaceAll("\\s+", " ");
        }
    }

    static String json(Schema schema, byte[] record) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        Encoder encoder = EncoderFactory.get().jsonEncoder(schema, text);
        Object value = new GenericDatumReader<>(schema).read(null, DecoderFactory.get().binaryDecoder(record, null));
        new GenericDatumWriter<>(schema).write(value, encoder);
        encoder.flush();
        return text.toString(StandardCharsets.UTF_8);
    }
}
