package dev.balsa.cli.records;

import dev.balsa.client.consumer.ConsumerRecord;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Writes records to standard output. */
public final class RecordPrinter {
    private final OutputStream bytes = new StandardOutput();
    private final Writer text = new BufferedWriter(new OutputStreamWriter(bytes, StandardCharsets.UTF_8));
    private final @Nullable RecordFormat template;

    /** @param template null for JSON */
    RecordPrinter(@Nullable RecordFormat template) {
        this.template = template;
    }

    public void print(ConsumerRecord<byte[], byte[]> record) throws IOException {
        if (template == null) {
            RecordJson.of(record).write(text);
        } else {
            template.write(record, bytes);
        }
    }

    /** Fails if any record was not written. */
    public void flush() throws IOException {
        text.flush();
    }
}
