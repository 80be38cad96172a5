package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.Header;
import dev.balsa.client.consumer.ConsumerRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A template for records, similar to kcat's: {@code %v} value, {@code %k} key, {@code %o} offset, {@code %p} partition,
 * {@code %t} topic, {@code %T} timestamp, {@code %h} all headers, <code>%h{NAME}</code> the last value of one, {@code
 * %%} a percent sign, {@code \n} and {@code \t}.
 */
final class RecordFormat {
    private static final byte[] EMPTY = {};

    private final List<Part> parts;

    private interface Part {
        byte[] of(ConsumerRecord<byte[], byte[]> record);
    }

    private RecordFormat(List<Part> parts) {
        this.parts = parts;
    }

    /** @param nullValue replaces {@code %v} for a record without a value */
    static RecordFormat parse(String template, String nullValue) {
        if (template.matches("[a-zA-Z]{2,}")) {
            throw new CommandFailure(
                    ExitCode.USAGE, "there is no format " + template, "json, or a template such as '%k %v\\n'");
        }
        List<Part> parts = new ArrayList<>();
        for (int i = 0; i < template.length(); i++) {
            char c = template.charAt(i);
            boolean last = i + 1 == template.length();
            if ((c == '%' || c == '\\') && last) {
                throw illegal(template, String.valueOf(c));
            }
            if (template.startsWith("%h{", i)) {
                int end = template.indexOf('}', i);
                if (end < 0) {
                    throw illegal(template, template.substring(i));
                }
                parts.add(header(template.substring(i + "%h{".length(), end)));
                i = end;
            } else if (c == '%') {
                i++;
                parts.add(field(template, template.charAt(i), bytes(nullValue)));
            } else if (c == '\\') {
                i++;
                parts.add(text(escape(template, template.charAt(i))));
            } else {
                parts.add(text(String.valueOf(c)));
            }
        }
        return new RecordFormat(parts);
    }

    void write(ConsumerRecord<byte[], byte[]> record, OutputStream out) throws IOException {
        for (Part part : parts) {
            out.write(part.of(record));
        }
    }

    private static Part field(String template, char letter, byte[] nullValue) {
        return switch (letter) {
            case 'v' -> record -> Objects.requireNonNullElse(record.value(), nullValue);
            case 'k' -> record -> orEmpty(record.key());
            case 'h' -> RecordFormat::headers;
            case 'o' -> record -> bytes(Long.toString(record.offset()));
            case 'p' -> record -> bytes(Integer.toString(record.partition()));
            case 't' -> record -> bytes(record.topic());
            case 'T' -> record -> bytes(Long.toString(record.timestamp()));
            case '%' -> text("%");
            default -> throw illegal(template, "%" + letter);
        };
    }

    private static Part header(String name) {
        return record -> {
            Header last = record.headers().lastHeader(name);
            return last == null ? EMPTY : orEmpty(last.value());
        };
    }

    private static byte[] headers(ConsumerRecord<byte[], byte[]> record) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (Header header : record.headers()) {
            out.writeBytes(bytes((out.size() == 0 ? "" : ",") + header.key() + (header.value() == null ? "" : "=")));
            out.writeBytes(orEmpty(header.value()));
        }
        return out.toByteArray();
    }

    private static String escape(String template, char letter) {
        return switch (letter) {
            case 'n' -> "\n";
            case 't' -> "\t";
            case '\\' -> "\\";
            default -> throw illegal(template, "\\" + letter);
        };
    }

    private static Part text(String text) {
        byte[] bytes = bytes(text);
        return record -> bytes;
    }

    private static byte[] orEmpty(byte @Nullable [] bytes) {
        return bytes == null ? EMPTY : bytes;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static CommandFailure illegal(String template, String sequence) {
        return new CommandFailure(
                ExitCode.USAGE,
                "the format '" + template + "' contains the unknown sequence " + sequence,
                "%v %k %o %p %t %T %h %h{NAME} %% \\n \\t");
    }
}
