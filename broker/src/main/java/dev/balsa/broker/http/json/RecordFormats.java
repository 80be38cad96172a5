package dev.balsa.broker.http.json;

import com.google.protobuf.Descriptors.FieldDescriptor;

/** The preferred spellings of the parts of records in a response. */
public record RecordFormats(BytesFormat keys, BytesFormat values, BytesFormat headers) {
    public static final RecordFormats CANONICAL =
            new RecordFormats(BytesFormat.BASE64, BytesFormat.BASE64, BytesFormat.BASE64);

    BytesFormat of(FieldDescriptor field) {
        return switch (field.getFullName()) {
            case "balsa.v1.Record.key" -> keys;
            case "balsa.v1.Record.value" -> values;
            case "balsa.v1.RecordHeader.value" -> headers;
            default -> BytesFormat.BASE64;
        };
    }
}
