package dev.balsa.broker.http.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Streams a serialized message as one line of JSON, so that a slow client holds only the serialized bytes. Fields
 * without presence are printed even at their defaults.
 */
public final class ResponsePrinter {
    /** A multiple of 3, so that only the last piece of base64 is padded. */
    private static final int PIECE_BYTES = 3 << 10;
    /** Decodes as the default of every type. */
    private static final ByteString ZEROS = ByteString.copyFrom(new byte[Long.BYTES]);

    private final RecordFormats formats;
    private final OutputStream out;
    private final Map<Descriptor, List<FieldDescriptor>> sortedFields = new HashMap<>();
    private final StringBuilder pending = new StringBuilder();
    private boolean needsComma;

    private ResponsePrinter(RecordFormats formats, OutputStream out) {
        this.formats = formats;
        this.out = out;
    }

    /** @param message as protobuf-java serializes it: known fields by number, then unknown ones, which are omitted */
    public static void print(Descriptor type, ByteString message, RecordFormats formats, OutputStream out)
            throws IOException {
        var printer = new ResponsePrinter(formats, out);
        printer.message(type, message);
        printer.flush();
    }

    private static CodedInputStream input(ByteString bytes) {
        CodedInputStream in = bytes.newCodedInput();
        in.enableAliasing(true);
        return in;
    }

    private void message(Descriptor type, ByteString message) throws IOException {
        CodedInputStream in = input(message);
        in.readTag();
        open('{');
        for (FieldDescriptor field : sortedFields.computeIfAbsent(type, ResponsePrinter::byNumber)) {
            if (field.isRepeated()) {
                repeated(field, in);
            } else if (isAt(field, in)) {
                singular(field, in);
                in.readTag();
            } else if (!field.hasPresence() && !isNull(field, message)) {
                singular(field, input(ZEROS));
            }
        }
        close('}');
    }

    private static List<FieldDescriptor> byNumber(Descriptor type) {
        return type.getFields().stream().sorted().toList();
    }

    private static boolean isAt(FieldDescriptor field, CodedInputStream in) {
        return WireFormat.getTagFieldNumber(in.getLastTag()) == field.getNumber();
    }

    /** As text, a missing key or value must not look like an empty one. */
    private boolean isNull(FieldDescriptor field, ByteString message) throws IOException {
        Descriptor type = field.getContainingType();
        return formats.of(field) != BytesFormat.BASE64
                && (field.getName().equals("key")
                        ? !WireFields.isNonZero(type, message, "has_key")
                        : WireFields.isNonZero(type, message, "null_value"));
    }

    private void singular(FieldDescriptor field, CodedInputStream in) throws IOException {
        BytesFormat preferred = formats.of(field);
        if (preferred == BytesFormat.BASE64) {
            name(field.getJsonName());
            value(field, in);
            return;
        }
        ByteString bytes = in.readBytes();
        if (!bytes.isValidUtf8()) {
            name(field.getJsonName());
            base64(bytes);
        } else if (preferred == BytesFormat.JSON && EmbeddedJson.isEmbeddable(bytes)) {
            name(BytesFormat.JSON.nameOf(field));
            json(bytes);
        } else {
            name(BytesFormat.TEXT.nameOf(field));
            string(bytes);
        }
    }

    private void repeated(FieldDescriptor field, CodedInputStream in) throws IOException {
        name(field.getJsonName());
        open(field.isMapField() ? '{' : '[');
        for (; isAt(field, in); in.readTag()) {
            if (field.isMapField()) {
                entry(field.getMessageType().getFields(), input(in.readBytes()));
            } else if (field.isPacked()) {
                CodedInputStream elements = input(in.readBytes());
                while (!elements.isAtEnd()) {
                    value(field, elements);
                }
            } else {
                value(field, in);
            }
        }
        close(field.isMapField() ? '}' : ']');
    }

    /** The key and the value of an entry are serialized even at their defaults. */
    private void entry(List<FieldDescriptor> parts, CodedInputStream in) throws IOException {
        in.readTag();
        if (parts.getFirst().getType() == FieldDescriptor.Type.INT32) {
            quoted(in.readInt32());
        } else {
            value(parts.getFirst(), in);
        }
        colon();
        in.readTag();
        value(parts.getLast(), in);
    }

    private void value(FieldDescriptor field, CodedInputStream in) throws IOException {
        switch (field.getType()) {
            case MESSAGE -> message(field.getMessageType(), in.readBytes());
            case STRING -> string(in.readBytes());
            case BYTES -> base64(in.readBytes());
            case BOOL -> literal(in.readBool());
            case INT32 -> literal(in.readInt32());
            case INT64 -> quoted(in.readInt64());
            case DOUBLE -> real(in.readDouble());
            case FLOAT -> real(in.readFloat());
            case ENUM -> {
                int number = in.readEnum();
                EnumValueDescriptor known = field.getEnumType().findValueByNumber(number);
                literal(known == null ? number : '"' + known.getName() + '"');
            }
            default -> throw new IllegalArgumentException("cannot print the type of " + field);
        }
    }

    private void real(Number value) throws IOException {
        literal(Double.isFinite(value.doubleValue()) ? value : "\"" + value + '"');
    }

    private void string(ByteString utf8) throws IOException {
        literal('"');
        for (ByteString.ByteIterator bytes = utf8.iterator(); bytes.hasNext(); flushIfFull()) {
            char next = (char) Byte.toUnsignedInt(bytes.nextByte());
            if (next == '"' || next == '\\') {
                pending.append('\\').append(next);
            } else if (next == '\n') {
                pending.append("\\n");
            } else if (next < ' ') {
                pending.append("\\u").append(HexFormat.of().toHexDigits(next));
            } else {
                pending.append(next);
            }
        }
        pending.append('"');
    }

    /** In valid JSON, a line break is white space. */
    private void json(ByteString utf8) throws IOException {
        literal("");
        for (ByteString.ByteIterator bytes = utf8.iterator(); bytes.hasNext(); flushIfFull()) {
            char next = (char) Byte.toUnsignedInt(bytes.nextByte());
            pending.append(next == '\n' || next == '\r' ? ' ' : next);
        }
    }

    private void base64(ByteString bytes) throws IOException {
        literal('"');
        for (int start = 0; start < bytes.size(); start += PIECE_BYTES) {
            ByteString piece = bytes.substring(start, Math.min(bytes.size(), start + PIECE_BYTES));
            pending.append(Base64.getEncoder().encodeToString(piece.toByteArray()));
            flushIfFull();
        }
        pending.append('"');
    }

    private void name(String name) throws IOException {
        quoted(name);
        colon();
    }

    private void colon() {
        pending.append(':');
        needsComma = false;
    }

    private void open(char bracket) throws IOException {
        literal(bracket);
        needsComma = false;
    }

    private void close(char bracket) {
        pending.append(bracket);
        needsComma = true;
    }

    private void quoted(Object ascii) throws IOException {
        literal('"');
        pending.append(ascii).append('"');
    }

    private void literal(Object ascii) throws IOException {
        flushIfFull();
        pending.append(needsComma ? "," : "").append(ascii);
        needsComma = true;
    }

    private void flushIfFull() throws IOException {
        if (pending.length() >= PIECE_BYTES) {
            flush();
        }
    }

    /** Each pending character stands for one byte of UTF-8. */
    private void flush() throws IOException {
        out.write(pending.toString().getBytes(StandardCharsets.ISO_8859_1));
        pending.setLength(0);
    }
}
