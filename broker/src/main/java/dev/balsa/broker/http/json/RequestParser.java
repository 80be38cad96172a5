package dev.balsa.broker.http.json;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.balsa.broker.error.FailureException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Converts a request from JSON to protobuf's binary encoding. The service checks the values, as it does for gRPC. */
public final class RequestParser {
    private static final int BUFFER_BYTES = 32;
    /** The accepted form of a number, which is ample for every numeric field. */
    private static final Pattern NUMBER = Pattern.compile("-?\\d{1,40}(\\.\\d{1,40})?([eE][+-]?\\d{1,3})?");

    private static final Set<String> NON_FINITE = Set.of("NaN", "Infinity", "-Infinity");
    private static final int MAX_PATH_CHARS = 200;

    private record Member(FieldDescriptor field, BytesFormat format) {}

    private interface Encoder {
        void writeTo(CodedOutputStream out) throws IOException, FailureException;
    }

    private final JsonReader in;

    private RequestParser(ByteString json) {
        in = new JsonReader(new InputStreamReader(json.newInput(), StandardCharsets.UTF_8));
        in.setStrictness(Strictness.STRICT);
    }

    /**
     * @param json empty stands for an empty object
     * @throws FailureException {@code INVALID_REQUEST}, with the place of the mistake and a remedy
     */
    public static ByteString parse(Descriptor type, ByteString json) throws FailureException {
        if (json.isEmpty()) {
            return json;
        }
        var parser = new RequestParser(json);
        if (!json.isValidUtf8()) {
            throw parser.invalid("is not valid UTF-8; send binary data in base64");
        }
        try {
            ByteString message = parser.message(type);
            parser.expect(JsonToken.END_DOCUMENT, "one object");
            return message;
        } catch (IOException e) {
            throw parser.invalid("is not valid JSON; check the quotes, commas and brackets there, and that no escape"
                    + " is half of a surrogate pair");
        }
    }

    private static ByteString encode(Encoder encoder) throws IOException, FailureException {
        ByteString.Output bytes = ByteString.newOutput(BUFFER_BYTES);
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, BUFFER_BYTES);
        encoder.writeTo(out);
        out.flush();
        return bytes.toByteString();
    }

    private ByteString message(Descriptor type) throws IOException, FailureException {
        if (in.peek() != JsonToken.BEGIN_OBJECT) {
            throw invalid("must be an object; " + describe(type));
        }
        return encode(out -> {
            BitSet seen = new BitSet();
            in.beginObject();
            while (in.hasNext()) {
                Member member = member(type, in.nextName());
                FieldDescriptor field = member.field();
                if (seen.get(field.getIndex())) {
                    throw invalid("sets " + field.getJsonName() + " a second time; remove one of the two");
                }
                seen.set(field.getIndex());
                if (member.format() == BytesFormat.BASE64) {
                    field(field, out);
                } else {
                    readableBytes(field, member.format(), out);
                }
            }
            in.endObject();
        });
    }

    private Member member(Descriptor type, String name) throws FailureException {
        for (FieldDescriptor field : type.getFields()) {
            if (name.equals(field.getJsonName()) || name.equals(field.getName())) {
                return new Member(field, BytesFormat.BASE64);
            }
            for (BytesFormat format : formats(field)) {
                if (name.equals(format.nameOf(field))) {
                    return new Member(field, format);
                }
            }
        }
        throw invalid("is not a field; " + describe(type));
    }

    private static List<BytesFormat> formats(FieldDescriptor field) {
        boolean isKeyOrValue = field.getType() == FieldDescriptor.Type.BYTES
                && (field.getName().equals("key") || field.getName().equals("value"));
        return isKeyOrValue ? List.of(BytesFormat.values()) : List.of(BytesFormat.BASE64);
    }

    private static String describe(Descriptor type) {
        String names = type.getFields().stream()
                .flatMap(field -> formats(field).stream().map(format -> format.nameOf(field)))
                .collect(Collectors.joining(", "));
        return type.getName() + " has " + (names.isEmpty() ? "no fields" : names);
    }

    private void readableBytes(FieldDescriptor field, BytesFormat format, CodedOutputStream out)
            throws IOException, FailureException {
        String flagName = "has_";
        if (format == BytesFormat.JSON) {
            try {
                out.writeBytes(field.getNumber(), EmbeddedJson.read(in));
            } catch (IOException e) {
                // Gson 2.15 also rejects numbers of 1,024 characters.
                throw invalid("is not valid JSON, or is too deep or has too long a number; correct it, or send it as "
                        + BytesFormat.TEXT.nameOf(field));
            }
        } else if (in.peek() == JsonToken.NULL) {
            in.nextNull();
            flagName = "null_";
        } else {
            expect(JsonToken.STRING, "a string; use " + BytesFormat.JSON.nameOf(field) + " for other JSON");
            out.writeString(field.getNumber(), in.nextString());
        }
        FieldDescriptor flag = field.getContainingType().findFieldByName(flagName + field.getName());
        if (flag != null) {
            out.writeBool(flag.getNumber(), true);
        }
    }

    private void field(FieldDescriptor field, CodedOutputStream out) throws IOException, FailureException {
        if (in.peek() == JsonToken.NULL) {
            in.nextNull();
        } else if (field.isMapField()) {
            expect(JsonToken.BEGIN_OBJECT, "an object");
            List<FieldDescriptor> parts = field.getMessageType().getFields();
            in.beginObject();
            while (in.hasNext()) {
                out.writeBytes(field.getNumber(), encode(entry -> {
                    scalar(parts.getFirst(), in.nextName(), entry);
                    value(parts.getLast(), entry);
                }));
            }
            in.endObject();
        } else if (field.isRepeated()) {
            expect(JsonToken.BEGIN_ARRAY, "an array");
            in.beginArray();
            while (in.hasNext()) {
                value(field, out);
            }
            in.endArray();
        } else {
            value(field, out);
        }
    }

    private void value(FieldDescriptor field, CodedOutputStream out) throws IOException, FailureException {
        switch (field.getType()) {
            case MESSAGE -> out.writeBytes(field.getNumber(), message(field.getMessageType()));
            case BYTES -> out.writeByteArray(field.getNumber(), base64(field));
            case BOOL -> {
                expect(JsonToken.BOOLEAN, "true or false");
                out.writeBool(field.getNumber(), in.nextBoolean());
            }
            default -> {
                if (in.peek() != JsonToken.NUMBER) {
                    expect(JsonToken.STRING, "a string or a number");
                }
                scalar(field, in.nextString(), out);
            }
        }
    }

    private void scalar(FieldDescriptor field, String text, CodedOutputStream out)
            throws IOException, FailureException {
        int number = field.getNumber();
        switch (field.getType()) {
            case STRING -> out.writeString(number, text);
            case ENUM -> out.writeEnum(number, enumNumber(field, text));
            case INT32 -> out.writeInt64(number, integer(text, Integer.SIZE));
            case INT64 -> out.writeInt64(number, integer(text, Long.SIZE));
            case DOUBLE -> out.writeDouble(number, real(text));
            case FLOAT -> out.writeFloat(number, (float) real(text));
            default -> throw new IllegalArgumentException("cannot parse the type of " + field);
        }
    }

    private double real(String text) throws FailureException {
        return NON_FINITE.contains(text)
                ? Double.parseDouble(text)
                : decimal(text).doubleValue();
    }

    private long integer(String text, int bits) throws FailureException {
        BigDecimal value = decimal(text).stripTrailingZeros();
        if (value.scale() > 0 || value.toBigInteger().bitLength() >= bits) {
            throw invalid("must be an integer of at most " + bits + " bits");
        }
        return value.longValue();
    }

    private BigDecimal decimal(String text) throws FailureException {
        if (!NUMBER.matcher(text).matches()) {
            throw invalid("must be a number");
        }
        return new BigDecimal(text);
    }

    private int enumNumber(FieldDescriptor field, String text) throws FailureException {
        List<EnumValueDescriptor> values = field.getEnumType().getValues();
        for (EnumValueDescriptor value : values) {
            if (text.equals(value.getName()) || text.equals(Integer.toString(value.getNumber()))) {
                return value.getNumber();
            }
        }
        throw invalid("must be one of "
                + values.stream().map(EnumValueDescriptor::getName).collect(Collectors.joining(", ")));
    }

    /** Accepts only what protobuf printers emit. Unpadded or URL-safe base64 would match most words and ids. */
    private byte[] base64(FieldDescriptor field) throws IOException, FailureException {
        String expected = formats(field).size() == 1
                ? "padded base64"
                : "padded base64; send text as " + BytesFormat.TEXT.nameOf(field) + ", or JSON as "
                        + BytesFormat.JSON.nameOf(field);
        expect(JsonToken.STRING, expected);
        String text = in.nextString();
        if (text.length() % 4 != 0) {
            throw invalid("must be " + expected);
        }
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw invalid("must be " + expected);
        }
    }

    private void expect(JsonToken token, String expected) throws IOException, FailureException {
        if (in.peek() != token) {
            throw invalid("must be " + expected);
        }
    }

    private FailureException invalid(String problem) {
        String path = in.getPath().replaceFirst("^\\$\\.?", "");
        String place = path.isEmpty()
                ? "the request"
                : path.substring(0, Math.min(path.length(), MAX_PATH_CHARS)).replaceAll("\\P{Print}", "?");
        return FailureException.invalid(place + " " + problem);
    }
}
