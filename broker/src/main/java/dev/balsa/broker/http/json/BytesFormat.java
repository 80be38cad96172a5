package dev.balsa.broker.http.json;

import com.google.protobuf.Descriptors.FieldDescriptor;

/** A spelling of a bytes field in JSON. Each has its own field name, so that a reader never has to guess. */
public enum BytesFormat {
    BASE64(""),
    TEXT("Text"),
    JSON("Json");

    private final String suffix;

    BytesFormat(String suffix) {
        this.suffix = suffix;
    }

    String nameOf(FieldDescriptor field) {
        return field.getJsonName() + suffix;
    }
}
