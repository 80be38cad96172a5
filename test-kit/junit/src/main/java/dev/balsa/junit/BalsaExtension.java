package dev.balsa.junit;

import java.lang.reflect.AnnotatedElement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link BalsaTest}. */
final class BalsaExtension implements BeforeEachCallback, AfterEachCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(BalsaExtension.class);
    /** Not in JUnit's root store, which Surefire closes after each class if it has several forks. */
    private static final Map<ClusterOptions, Balsa> CLUSTERS = new HashMap<>();

    @Override
    public void beforeEach(ExtensionContext context) {
        Balsa balsa = cluster(context);
        balsa.beginTest(context.getRequiredTestClass().getName() + "."
                + context.getRequiredTestMethod().getName());
        context.getStore(NAMESPACE).put(TestInProgress.class, new TestInProgress(balsa));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        inProgress(context).ifPresent(balsa -> {
            try {
                if (context.getExecutionException().isEmpty()) {
                    balsa.failIfServiceExited();
                    balsa.failIfRuleNeverHit();
                }
            } finally {
                balsa.closeServices();
            }
        });
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Balsa.class;
    }

    @Override
    public Balsa resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return inProgress(context).orElseGet(() -> cluster(context));
    }

    private static Optional<Balsa> inProgress(ExtensionContext context) {
        return Optional.ofNullable(context.getStore(NAMESPACE).get(TestInProgress.class, TestInProgress.class))
                .map(TestInProgress::balsa);
    }

    private static synchronized Balsa cluster(ExtensionContext context) {
        ClusterOptions options = options(context);
        Balsa balsa = CLUSTERS.get(options);
        if (balsa == null || balsa.hasEnded()) {
            balsa = Balsa.start(options);
            Runtime.getRuntime().addShutdownHook(new Thread(balsa::close, "balsa-test-cluster-close"));
            CLUSTERS.put(options, balsa);
        }
        return balsa;
    }

    private static ClusterOptions options(ExtensionContext context) {
        return context.getElement()
                .flatMap(BalsaExtension::options)
                .or(() -> context.getParent().map(BalsaExtension::options))
                .orElse(ClusterOptions.DEFAULT);
    }

    private static Optional<ClusterOptions> options(AnnotatedElement element) {
        return AnnotationSupport.findAnnotation(element, BalsaTest.class)
                .map(test -> new ClusterOptions(test.brokers(), test.processes(), List.of(test.config())));
    }

    /** Hides the shared cluster from the store, which closes every {@link AutoCloseable} since JUnit 5.13. */
    private record TestInProgress(Balsa balsa) {}
}
