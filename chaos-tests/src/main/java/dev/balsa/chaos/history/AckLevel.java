package dev.balsa.chaos.history;

import com.google.gson.annotations.SerializedName;

/** What a producer waits for, and what a broker says it has reached. */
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

    /** As people spell it, and as the format does. */
    public String text() {
        return text;
    }
}
