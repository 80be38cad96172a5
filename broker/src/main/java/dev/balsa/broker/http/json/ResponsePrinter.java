package dev.balsa.broker.http.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Prints a serialized message as one line of JSON, a piece at a time, so that a slow client holds only the serialized
 * bytes and no thread. Fields without presence are printed even at their defaults. Not thread-safe.
 */
public final class ResponsePrinter {
    /** The bytes of a value that one step prints. A multiple of 3, so that only the last base64 is padded. */
    private static final int STEP_BYTES = 384;

    private static final int COUNTED_PIECE_BYTES = 16 << 10;
    /** Decodes as the default of every type. */
    private static final ByteString ZEROS = ByteString.copyFrom(new byte[Long.BYTES]);

    /** Prints a bounded amount, and leaves the rest to {@link #later} steps. */
    private interface Step {
        void run() throws IOException;
    }

    private final RecordFormats formats;
    private final Map<Descriptor, List<FieldDescriptor>> sortedFields = new HashMap<>();
    private final Deque<Step> steps = new ArrayDeque<>();
    /** Each character stands for one byte of UTF-8. */
    private StringBuilder pending = new StringBuilder();

    private boolean needsComma;

    /** @param message as protobuf-java serializes it: known fields by number, then unknown ones, which are omitted */
    public ResponsePrinter(Descriptor type, ByteString message, RecordFormats formats) {
        this.formats = formats;
        later(() -> message(type, message));
    }

    /** Returns the bytes of the whole line, with its line break. */
    public static int size(Descriptor type, ByteString message, RecordFormats formats) throws IOException {
        var printer = new ResponsePrinter(type, message, formats);
        int bytes = 0;
        while (printer.hasNext()) {
            bytes += printer.next(COUNTED_PIECE_BYTES).size();
        }
        return bytes;
    }

    public boolean hasNext() {
        return !steps.isEmpty();
    }

    /** Returns the next piece. It is shorter only at the end, and at most about 2 KiB longer. */
    public ByteString next(int bytes) throws IOException {
        while (hasNext() && pending.length() < bytes) {
            steps.pop().run();
        }
        String piece = pending.append(hasNext() ? "" : "\n").toString();
        pending = new StringBuilder();
        return UnsafeByteOperations.unsafeWrap(piece.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** The step runs after those that are added after it, so a caller adds its own rest before it prints a part. */
    private void later(Step step) {
        steps.push(step);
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
        fields(sortedFields.computeIfAbsent(type, ResponsePrinter::byNumber).iterator(), in, message);
    }

    private void fields(Iterator<FieldDescriptor> remaining, CodedInputStream in, ByteString message)
            throws IOException {
        if (!remaining.hasNext()) {
            close('}');
            return;
        }
        FieldDescriptor field = remaining.next();
        later(() -> fields(remaining, in, message));
        if (field.isRepeated()) {
            name(field.getJsonName());
            open(field.isMapField() ? '{' : '[');
            elements(field, in);
        } else if (isAt(field, in)) {
            singular(field, in);
            in.readTag();
        } else if (!field.hasPresence() && !isNull(field, message)) {
            singular(field, input(ZEROS));
        }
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

    private void elements(FieldDescriptor field, CodedInputStream in) throws IOException {
        if (!isAt(field, in)) {
            close(field.isMapField() ? '}' : ']');
            return;
        }
        later(() -> elements(field, in));
        if (field.isMapField()) {
            entry(field.getMessageType().getFields(), input(in.readBytes()));
        } else if (field.isPacked()) {
            packed(field, input(in.readBytes()));
        } else {
            value(field, in);
        }
        in.readTag();
    }

    private void packed(FieldDescriptor field, CodedInputStream elements) throws IOException {
        if (!elements.isAtEnd()) {
            later(() -> packed(field, elements));
            value(field, elements);
        }
    }

    /** The key and the value of an entry are serialized even at their defaults. */
    private void entry(List<FieldDescriptor> parts, CodedInputStream in) throws IOException {
        later(() -> {
            colon();
            in.readTag();
            value(parts.getLast(), in);
        });
        in.readTag();
        if (parts.getFirst().getType() == FieldDescriptor.Type.INT32) {
            quoted(in.readInt32());
        } else {
            value(parts.getFirst(), in);
        }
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

    private void real(Number value) {
        literal(Double.isFinite(value.doubleValue()) ? value : "\"" + value + '"');
    }

    private void string(ByteString utf8) {
        literal('"');
        slices(utf8, this::escape, "\"");
    }

    private void escape(byte[] utf8) {
        for (byte each : utf8) {
            char next = (char) Byte.toUnsignedInt(each);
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
    }

    /** In valid JSON, a line break is white space. */
    private void json(ByteString utf8) {
        literal("");
        slices(
                utf8,
                slice -> pending.append(new String(slice, StandardCharsets.ISO_8859_1)
                        .replace('\n', ' ')
                        .replace('\r', ' ')),
                "");
    }

    private void base64(ByteString bytes) {
        literal('"');
        slices(bytes, slice -> pending.append(Base64.getEncoder().encodeToString(slice)), "\"");
    }

    private void slices(ByteString bytes, Consumer<byte[]> print, String end) {
        if (bytes.size() <= STEP_BYTES) {
            print.accept(bytes.toByteArray());
            pending.append(end);
        } else {
            print.accept(bytes.substring(0, STEP_BYTES).toByteArray());
            later(() -> slices(bytes.substring(STEP_BYTES), print, end));
        }
    }

    private void name(String name) {
        quoted(name);
        colon();
    }

    private void colon() {
        pending.append(':');
        needsComma = false;
    }

    private void open(char bracket) {
        literal(bracket);
        needsComma = false;
    }

    private void close(char bracket) {
        pending.append(bracket);
        needsComma = true;
    }

    private void quoted(Object ascii) {
        literal('"');
        pending.append(ascii).append('"');
    }

    private void literal(Object ascii) {
        pending.append(needsComma ? "," : "").append(ascii);
        needsComma = true;
    }
}
