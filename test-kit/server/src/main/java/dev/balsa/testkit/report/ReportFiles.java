package dev.balsa.testkit.report;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.testkit.run.Trial;
import dev.balsa.testkit.verdict.Finding;
import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.StringOutput;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/** Writes the index page and the JUnit XML of a campaign. */
public final class ReportFiles {
    static final String INDEX = "index.html";

    private static final String JUNIT = "junit.xml";

    private final Path directory;

    /** Removes an earlier report, which would otherwise pass for that of a campaign that is interrupted. */
    public ReportFiles(Path directory) {
        this.directory = directory;
        try {
            Files.createDirectories(directory);
            Files.deleteIfExists(directory.resolve(INDEX));
            Files.deleteIfExists(directory.resolve(JUNIT));
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, "cannot write to " + directory + ": " + e, "--report with a writable directory");
        }
    }

    public void write(Summary summary) throws IOException {
        StringOutput page = new StringOutput();
        TemplateEngine.createPrecompiled(ContentType.Html).render("index.jte", summary, page);
        Files.writeString(directory.resolve(INDEX), page.toString());
        try (Writer out = Files.newBufferedWriter(directory.resolve(JUNIT))) {
            writeJUnit(summary, XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(out));
        } catch (XMLStreamException e) {
            throw new IOException("cannot write " + directory.resolve(JUNIT), e);
        }
    }

    private static void writeJUnit(Summary summary, XMLStreamWriter xml) throws XMLStreamException {
        List<Trial> trials = summary.trials();
        long failed = trials.stream().filter(Trial::isFailed).count();
        long survived = trials.stream()
                .filter(trial -> trial.result() == Trial.Result.SURVIVED)
                .count();
        // A campaign in which no fault has reached the program fails, although none of its runs does.
        int extra = failed == 0 && !summary.passed() ? 1 : 0;
        xml.writeStartDocument("UTF-8", "1.0");
        start(
                xml,
                "testsuite",
                "name",
                "balsa test",
                "tests",
                trials.size() + extra,
                "failures",
                failed + extra,
                "errors",
                0,
                "skipped",
                trials.size() - failed - survived,
                "time",
                trials.stream().mapToLong(Trial::durationMs).sum() / 1000.0);
        for (Trial trial : trials) {
            start(xml, "testcase", "classname", "balsa", "name", trial.name(), "time", trial.durationMs() / 1000.0);
            if (trial.isFailed()) {
                start(xml, "failure", "message", trial.detail(), "type", "fault");
                xml.writeCharacters(legal(Stream.concat(
                                trial.findings().stream().map(Finding::report), Stream.of("repeat: " + trial.command()))
                        .collect(Collectors.joining("\n"))));
                xml.writeEndElement();
            } else if (trial.result() != Trial.Result.SURVIVED) {
                start(xml, "skipped", "message", trial.result().label() + ": " + trial.detail());
                xml.writeEndElement();
            }
            start(xml, "system-out");
            xml.writeCharacters(legal(trial.output()));
            xml.writeEndElement();
            xml.writeEndElement();
        }
        if (extra > 0) {
            start(xml, "testcase", "classname", "balsa", "name", "any-fault", "time", 0);
            start(xml, "failure", "message", summary.conclusion(), "type", "fault");
        }
        xml.writeEndDocument();
        xml.close();
    }

    /** @param attributes names and values in turn */
    private static void start(XMLStreamWriter xml, String element, Object... attributes) throws XMLStreamException {
        xml.writeCharacters("\n");
        xml.writeStartElement(element);
        for (int i = 0; i < attributes.length; i += 2) {
            xml.writeAttribute((String) attributes[i], legal(attributes[i + 1].toString()));
        }
    }

    /** XML 1.0 cannot represent these characters, even as references. */
    private static String legal(String text) {
        return text.replaceAll("[^\\t\\n\\x20-\\uD7FF\\uE000-\\uFFFD\\x{10000}-\\x{10FFFF}]", "?");
    }
}
