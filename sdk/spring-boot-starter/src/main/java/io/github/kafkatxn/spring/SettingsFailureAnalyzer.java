package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.failure.Causes;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;

/**
 * Shows the message for a wrong property instead of a long stack trace. If the code of the application takes part in
 * the failure, the stack trace remains, because it names the line.
 */
final class SettingsFailureAnalyzer implements FailureAnalyzer {
    private static final String STARTER = SettingsFailureAnalyzer.class.getPackageName() + ".";
    private static final List<String> LIBRARIES =
            List.of("io.github.kafkatxn.", "org.apache.kafka.", "org.springframework.", "java.", "jdk.");

    @Override
    public @Nullable FailureAnalysis analyze(Throwable failure) {
        List<Throwable> chain = Causes.of(failure)
                .dropWhile(e -> !(e instanceof IllegalArgumentException || e instanceof ConfigException))
                .toList();
        if (chain.isEmpty() || !chain.stream().allMatch(SettingsFailureAnalyzer::comesFromStarter)) {
            return null;
        }
        return new FailureAnalysis(
                chain.getFirst().getMessage(),
                "Correct this setting in your properties. If it belongs to a processor, it can also be in the ProcessorDefinition bean. To see the stack trace, start with --debug.",
                chain.getFirst());
    }

    /** {@return whether the starter has thrown the exception, with no code of the application above or below it} */
    private static boolean comesFromStarter(Throwable thrown) {
        List<String> classes = Stream.of(thrown.getStackTrace())
                .map(StackTraceElement::getClassName)
                .takeWhile(name -> !name.startsWith("org.springframework.beans.factory."))
                .toList();
        return classes.stream().anyMatch(name -> name.startsWith(STARTER))
                && classes.stream().allMatch(name -> LIBRARIES.stream().anyMatch(name::startsWith));
    }
}
