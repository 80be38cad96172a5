package dev.balsa.broker.http.json;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.Writer;

/** Copies and recognizes the JSON documents that records hold. Numbers keep their digits, and members their order. */
final class EmbeddedJson {
    /** Bounds the memory for checking one document. */
    private static final int MAX_BYTES = 1 << 20;
    /** Keeps one record from making a response too deep for the client's parser. */
    private static final int MAX_DEPTH = 64;

    private EmbeddedJson() {}

    /** Reads the next value, and returns it without white space. */
    static ByteString read(JsonReader in) throws IOException {
        var text = new StringWriter();
        copy(in, new JsonWriter(text));
        return ByteString.copyFromUtf8(text.toString());
    }

    /** Whether valid UTF-8 is exactly one JSON value, which can be part of a response as it is. */
    static boolean isEmbeddable(ByteString text) {
        // Gson would skip a byte order mark.
        if (text.isEmpty() || text.size() > MAX_BYTES || text.byteAt(0) < 0) {
            return false;
        }
        var in = new JsonReader(new StringReader(text.toStringUtf8()));
        in.setStrictness(Strictness.STRICT);
        in.setNestingLimit(MAX_DEPTH);
        try {
            // skipValue would accept control characters and unpaired surrogates in strings.
            copy(in, new JsonWriter(Writer.nullWriter()));
            return in.peek() == JsonToken.END_DOCUMENT;
        } catch (IOException notJson) {
            return false;
        }
    }

    private static void copy(JsonReader in, JsonWriter out) throws IOException {
        switch (in.peek()) {
            case BEGIN_OBJECT -> {
                in.beginObject();
                out.beginObject();
                while (in.hasNext()) {
                    copy(in, out.name(in.nextName()));
                }
                in.endObject();
                out.endObject();
            }
            case BEGIN_ARRAY -> {
                in.beginArray();
                out.beginArray();
                while (in.hasNext()) {
                    copy(in, out);
                }
                in.endArray();
                out.endArray();
            }
            case NUMBER -> out.jsonValue(in.nextString());
            case BOOLEAN -> out.value(in.nextBoolean());
            case NULL -> {
                in.nextNull();
                out.nullValue();
            }
            default -> out.value(in.nextString());
        }
    }
}
