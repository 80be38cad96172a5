package dev.balsa.arch;

import static dev.balsa.arch.ReferenceDocsTest.code;
import static dev.balsa.arch.ReferenceDocsTest.header;
import static dev.balsa.arch.ReferenceDocsTest.row;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Renders the services and messages of {@code balsa.v1} as Markdown. */
final class ApiReference {
    private static final String PACKAGE = "balsa.v1";
    private static final Pattern MESSAGE = Pattern.compile("(?m)^message (\\w+)");

    private final List<FileDescriptor> files = new ArrayList<>();
    private final Map<String, String> comments = new HashMap<>();
    private final StringBuilder page = new StringBuilder();

    private ApiReference() {}

    static String render() throws IOException, ReflectiveOperationException {
        var reference = new ApiReference();
        try (Stream<Path> sources = Files.list(SourceTree.ROOT.resolve("proto/src/main/protobuf/balsa/v1"))) {
            for (Path source : sources.sorted().toList()) {
                reference.load(source);
            }
        }
        reference.files.sort(Comparator.comparing(file -> file.getServices().isEmpty()));
        reference.files.stream()
                .flatMap(file -> file.getServices().stream())
                .forEach(service -> reference.page.append("- " + link(service) + "\n"));
        reference.files.forEach(reference::file);
        return reference.page.toString();
    }

    private void load(Path source) throws IOException, ReflectiveOperationException {
        Matcher message = MESSAGE.matcher(Files.readString(source));
        if (message.find()) {
            Class<?> generated = Class.forName("dev.balsa.proto.v1." + message.group(1));
            files.add(((Descriptor) generated.getMethod("getDescriptor").invoke(null)).getFile());
            comments.putAll(ProtoComments.read(source, PACKAGE));
        }
    }

    private void file(FileDescriptor file) {
        if (file.getServices().isEmpty()) {
            page.append("\n## Types of " + Path.of(file.getName()).getFileName() + "\n");
        }
        file.getServices().forEach(this::service);
        file.getMessageTypes().forEach(this::message);
        file.getEnumTypes().forEach(this::enumeration);
    }

    private void service(ServiceDescriptor service) {
        heading("##", service);
        page.append(header("Method", "Messages", "Description"));
        for (MethodDescriptor method : service.getMethods()) {
            String messages = link(method.isClientStreaming() ? "request stream" : "request", method.getInputType())
                    + ", " + link(method.isServerStreaming() ? "response stream" : "response", method.getOutputType());
            page.append(row(
                    code(method.getName()) + (method.isClientStreaming() ? " (gRPC only)" : ""),
                    messages,
                    cell(method)));
        }
    }

    private void message(Descriptor message) {
        if (message.getOptions().getMapEntry()) {
            return;
        }
        heading("###", message);
        page.append(message.getFields().isEmpty() ? "No fields.\n" : header("Field", "Type", "Description"));
        for (FieldDescriptor field : message.getFields()) {
            OneofDescriptor oneof = field.getRealContainingOneof();
            if (oneof != null && oneof.getField(0).equals(field) && !cell(oneof).isEmpty()) {
                page.append(row("*" + oneof.getName() + "*", "", cell(oneof)));
            }
            page.append(row(
                    code(field.getJsonName()),
                    type(field) + (oneof == null ? "" : ", one of *" + oneof.getName() + "*"),
                    cell(field)));
        }
        message.getNestedTypes().forEach(this::message);
        message.getEnumTypes().forEach(this::enumeration);
    }

    private void enumeration(EnumDescriptor type) {
        heading("###", type);
        page.append(header("Value", "Description"));
        type.getValues().forEach(value -> page.append(row(code(value.getName()), cell(value))));
    }

    private static String type(FieldDescriptor field) {
        if (field.isMapField()) {
            return field.getMessageType().getFields().stream()
                    .map(ApiReference::type)
                    .collect(Collectors.joining(" to ", "map of ", ""));
        }
        String element = switch (field.getType()) {
            case MESSAGE -> link(field.getMessageType());
            case ENUM -> link(field.getEnumType());
            default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
        return (field.isRepeated() ? "list of " : "")
                + (field.toProto().getProto3Optional() ? "optional " : "")
                + element;
    }

    private void heading(String level, GenericDescriptor declaration) {
        page.append("\n" + level + " " + name(declaration) + "\n\n");
        if (!comment(declaration).isEmpty()) {
            page.append(comment(declaration).replace("<", "&lt;")).append("\n\n");
        }
    }

    private String cell(GenericDescriptor declaration) {
        return comment(declaration).replaceAll("\n+", " ");
    }

    private String comment(GenericDescriptor declaration) {
        String name = declaration.getFullName();
        return Objects.requireNonNull(comments.get(name), () -> "cannot find the declaration of " + name)
                .replace("*", "\\*");
    }

    private static String link(GenericDescriptor target) {
        return link(name(target), target);
    }

    private static String link(String text, GenericDescriptor target) {
        return "[" + text + "](#" + name(target).replace(".", "").toLowerCase(Locale.ROOT) + ")";
    }

    private static String name(GenericDescriptor declaration) {
        return declaration.getFullName().substring(PACKAGE.length() + 1);
    }
}
