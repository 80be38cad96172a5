package dev.balsa.chaos.coverage;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AllowanceTest {
    @ParameterizedTest
    @EnumSource
    void guaranteesStateIt(Allowance allowance) throws IOException {
        String guarantees =
                Files.readString(Path.of("../docs/reference/guarantees.md")).replaceAll("\\s+", " ");
        assertTrue(guarantees.contains(allowance.guarantee()), "guarantees.md lacks: " + allowance.guarantee());
    }

    @ParameterizedTest
    @EnumSource
    void invariantIsDocumented(Invariant invariant) throws IOException {
        String page = Files.readString(Path.of("../docs/internals/cluster-testing.md"));
        assertTrue(page.contains("`" + invariant.text() + "`"), "cluster-testing.md lacks " + invariant.text());
    }
}
