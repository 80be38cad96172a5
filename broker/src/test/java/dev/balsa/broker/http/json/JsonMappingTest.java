package dev.balsa.broker.http.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.balsa.broker.error.FailureException;
import dev.balsa.proto.v1.Record;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JsonMappingTest {
    private static final long SEED = Long.getLong("json.seed", 1);
    private static final RecordFormats TEXT = new RecordFormats(BytesFormat.TEXT, BytesFormat.TEXT, BytesFormat.TEXT);
    private static final RecordFormats JSON = new RecordFormats(BytesFormat.JSON, BytesFormat.JSON, BytesFormat.JSON);

    private final Random random = new Random(SEED);

    @Test
    void everyMessageMapsAsWithJsonFormat() throws Exception {
        System.out.println("-Djson.seed=" + SEED);
        JsonFormat.Printer printer = JsonFormat.printer().alwaysPrintFieldsWithNoPresence();
        for (Message prototype : prototypes()) {
            Descriptor type = prototype.getDescriptorForType();
            for (int round = 0; round < 10; round++) {
                Message message = fill(prototype.newBuilderForType());
                String expected = printer.print(message);

                assertEquals(
                        JsonParser.parseString(expected),
                        JsonParser.parseString(print(message, RecordFormats.CANONICAL)));
                for (String json : List.of(
                        expected,
                        printer.preservingProtoFieldNames()
                                .printingEnumsAsInts()
                                .print(message))) {
                    assertEquals(
                            message,
                            message.getParserForType()
                                    .parseFrom(RequestParser.parse(type, ByteString.copyFromUtf8(json))));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"b\":1.10,\"a\":[-0,1E400,null,true],\"a\":\"<\u00e9\"}",
                "null",
                "9007199254740993",
                "115792089237316195423570985008687907853269984665640564039457584007913129639935"
            })
    void jsonValuesKeepTheirText(String json) throws Exception {
        Record record = parse("{\"valueJson\": " + json + "}");

        assertEquals(json, record.getValue().toStringUtf8());
        assertTrue(print(record, JSON).startsWith("{\"valueJson\":" + json + ","));
    }

    @Test
    void valuesThatAreNotJsonCannotChangeTheResponse() throws Exception {
        for (String text : List.of(
                "",
                " ",
                "1,\"offset\":\"9\"",
                "1 2",
                "{a:1}",
                "\ufeff1",
                "\"\n\"",
                "TRUE",
                "NaN",
                "1".repeat(1_024),
                "01",
                "[1,]",
                "1\0",
                "\"\\ud800\"",
                "\"\\uzzzz\"",
                "\"\\'\"",
                "[".repeat(65) + "]".repeat(65))) {
            Record record =
                    Record.newBuilder().setValue(ByteString.copyFromUtf8(text)).build();

            assertEquals(print(record, TEXT), print(record, JSON));
            assertEquals(record, parse(print(record, JSON)));
        }
        assertTrue(print(parse("{\"valueText\":\"[1,\\n2]\"}"), JSON).startsWith("{\"valueJson\":[1, 2],"));
        assertEquals(
                "184467440737095516160",
                parse("{\"valueJson\":184467440737095516160}").getValue().toStringUtf8());
    }

    @Test
    void recordsThatWereReadAsTextCanBeWrittenUnchanged() throws Exception {
        for (int round = 0; round < 300; round++) {
            Record filled = (Record) fill(Record.newBuilder());
            Record record = filled.toBuilder()
                    .setHasKey(filled.getHasKey() || !filled.getKey().isEmpty())
                    .build();

            assertEquals(record, parse(print(record, TEXT)), "seed " + SEED);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"value":"hello"}               | value must be padded base64; send text as valueText, or JSON as valueJson
            {"key":"user-123"}              | send text as keyText
            {"value":{}}                    | JSON as valueJson
            {"valueText":{}}                | use valueJson
            {"value":"","valueText":""}     | sets value a second time
            {"headers":[{"name":""}]}       | headers[0].name is not a field; RecordHeader has key, value, valueText
            {"offset":1.5}                  | must be an integer
            {"offset":9223372036854775808}  | at most 64 bits
            {"offset":1e1000}               | must be a number
            {"timestampType":"now"}         | one of TIMESTAMP_TYPE_UNSPECIFIED
            {"valueText":"\\ud800"}         | half of a surrogate pair
            {"valueJson":"\\ud800"}         | send it as valueText
            {offset:1}                      | not valid JSON
            {} {}                           | not valid JSON
            []                              | the request must be an object
            """)
    void mistakesAreNamed(String json, String expected) {
        String message = assertThrows(FailureException.class, () -> parse(json))
                .failure()
                .message();
        assertTrue(message.contains(expected), message);
    }

    private static Record parse(String json) throws Exception {
        return Record.parseFrom(RequestParser.parse(Record.getDescriptor(), ByteString.copyFromUtf8(json)));
    }

    private static String print(Message message, RecordFormats formats) throws IOException {
        var printer = new ResponsePrinter(message.getDescriptorForType(), message.toByteString(), formats);
        ByteString line = ByteString.EMPTY;
        while (printer.hasNext()) {
            // The smallest pieces interrupt the printer at every step.
            line = line.concat(printer.next(1));
        }
        assertEquals(
                ResponsePrinter.size(message.getDescriptorForType(), message.toByteString(), formats), line.size());
        return line.toStringUtf8().stripTrailing();
    }

    /** Reads the sources, so that a new message cannot be missed. */
    private static List<Message> prototypes() throws Exception {
        List<Message> prototypes = new ArrayList<>();
        for (String api : List.of("v1", "fault/v1alpha1")) {
            try (Stream<Path> files = Files.list(Path.of("../proto/src/main/protobuf/balsa", api))) {
                for (Path file : files.sorted().toList()) {
                    Matcher message = Pattern.compile("(?m)^message (\\w+)").matcher(Files.readString(file));
                    while (message.find()) {
                        Class<?> type =
                                Class.forName("dev.balsa.proto." + api.replace('/', '.') + "." + message.group(1));
                        prototypes.add(
                                (Message) type.getMethod("getDefaultInstance").invoke(null));
                    }
                }
            }
        }
        return prototypes;
    }

    private Message fill(Message.Builder message) throws IOException {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            for (int count = random.nextInt(3); count > 0; count--) {
                if (field.isRepeated()) {
                    message.addRepeatedField(field, value(message, field));
                } else {
                    message.setField(field, value(message, field));
                }
            }
        }
        // Parsing removes the duplicate keys of maps.
        Message built = message.build();
        return built.getParserForType().parseFrom(built.toByteString());
    }

    private Object value(Message.Builder parent, FieldDescriptor field) throws IOException {
        String text = pick(List.of("", "plain", "\"\\\n\0\u2028\u00e9\ud83d\ude00"));
        return switch (field.getJavaType()) {
            case MESSAGE -> fill(parent.newBuilderForField(field));
            case STRING -> text;
            case BYTE_STRING -> {
                byte[] bytes = new byte[random.nextInt(7_000)];
                random.nextBytes(bytes);
                yield random.nextBoolean() ? ByteString.copyFrom(bytes) : ByteString.copyFromUtf8(text);
            }
            case BOOLEAN -> random.nextBoolean();
            case ENUM -> pick(field.getEnumType().getValues());
            case INT -> pick(List.of(0, 1, Integer.MIN_VALUE, Integer.MAX_VALUE));
            case LONG -> pick(List.of(0L, 100L, Long.MIN_VALUE, Long.MAX_VALUE));
            case FLOAT -> pick(List.of(0f, 0.1f, Float.NaN));
            case DOUBLE -> pick(List.of(0.0, 0.1, 1e300, Double.NaN, Double.NEGATIVE_INFINITY));
        };
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
