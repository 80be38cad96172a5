package dev.balsa.chaos.history;

import com.google.gson.annotations.SerializedName;

/** The acks level that a producer requests or a broker reports. */
public enum AckLevel {
    @SerializedName("0")
    NONE("0"),
    @SerializedName("1")
    LEADER("1"),
    @SerializedName("all")
    ALL("all");

    private final String text;

    AckLevel(String text) {
        this.text = text;
    }

    /** Returns the value used in configuration and histories. */
    public String text() {
        return text;
    }
}
