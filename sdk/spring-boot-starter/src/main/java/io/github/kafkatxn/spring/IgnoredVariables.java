package io.github.kafkatxn.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.PropertySourceInfo;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Refuses an environment variable for a Kafka property if Spring does not bind it. Spring binds
 * {@code KAFKA_TXN_OUTBOX_NAME}, but it finds no new key of a map in a variable of that form. With
 * {@code KAFKA_TXN_OUTBOX_PRODUCER_PROPERTIES_BOOTSTRAP_SERVERS}, the records would go to another cluster.
 *
 * <p>Such a variable passes if it overrides a key of a file, if a placeholder reads it, or if it names an outbox or a
 * processor that only another application has. If the application has an environment prefix, a variable without that
 * prefix belongs to another application too. No message has a value, because a value can be a password.
 */
final class IgnoredVariables {
    private static final Pattern KAFKA_PROPERTY = Pattern.compile(
            "(?:(?<prefix>.+?)_)??KAFKA_?TXN_(?<part>.+?)_(?<client>CLIENT|CONSUMER|PRODUCER)_?PROPERTIES_(?<key>.+)",
            Pattern.CASE_INSENSITIVE);
    private static final String TRIAL_VALUE = IgnoredVariables.class.getName();

    private final List<ConfigurationPropertySource> sources = new ArrayList<>();

    /** @param prefix the environment prefix that Spring expects in the name, or an empty string */
    private record Variable(String name, String prefix) {}

    private IgnoredVariables(ApplicationContext context) {
        ConfigurationPropertySources.get(context.getEnvironment()).forEach(sources::add);
    }

    static void refuse(ApplicationContext context, KafkaTxnProperties properties) {
        var variables = new IgnoredVariables(context);
        variables.refuse("pool", UnaryOperator.identity());
        if (properties.outbox().name() != null) {
            variables.refuse("outbox", UnaryOperator.identity());
        }
        for (String bean :
                BeanFactoryUtils.beanNamesForTypeIncludingAncestors(context, ProcessorDefinition.class, true, false)) {
            variables.refuse("processors." + letters(bean), all -> Processors.withDashedName(all, bean));
        }
    }

    /** The operator adds the other spellings under which the starter binds this part. */
    private void refuse(String part, UnaryOperator<List<ConfigurationPropertySource>> spellings) {
        for (Variable variable : variables()) {
            Matcher name = KAFKA_PROPERTY.matcher(variable.name);
            if (!name.matches()
                    || !letters(Objects.toString(name.group("prefix"), "")).equals(letters(variable.prefix))
                    || !letters(name.group("part")).equals(letters(part))) {
                continue;
            }
            String client = part.startsWith("processors.") ? letters(name.group("client")) : "producer";
            String map = "kafka-txn." + part + "." + client + "-properties";
            if (!hasTrialValue(map, spellings.apply(withTrialValue(variable))) && !isInPlaceholder(variable.name)) {
                String prefixed = variable.prefix.isEmpty() ? map : variable.prefix + "." + map;
                String working = prefixed.replace("-", "").replace('.', '_') + "_" + name.group("key");
                throw new IllegalArgumentException(
                        "The variable " + variable.name + " has no effect, because Spring does"
                                + " not bind that spelling. To apply it, name it " + working.toUpperCase(Locale.ROOT)
                                + ". To keep a running service as it is, remove it. If your own code reads it, give it"
                                + " another prefix");
            }
        }
    }

    private List<Variable> variables() {
        List<Variable> all = new ArrayList<>();
        for (ConfigurationPropertySource source : sources) {
            if (source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource variables) {
                String prefix = variables instanceof PropertySourceInfo info ? info.getPrefix() : null;
                for (String name : new TreeSet<>(variables.getSource().keySet())) {
                    all.add(new Variable(name, Objects.toString(prefix, "")));
                }
            }
        }
        return all;
    }

    /** Whether Spring binds a variable also depends on the spelling of the files, so only a trial can show it. */
    private List<ConfigurationPropertySource> withTrialValue(Variable variable) {
        var trial = new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, Map.of(variable.name, TRIAL_VALUE));
        return Stream.concat(
                        Stream.of(Objects.requireNonNull(ConfigurationPropertySource.from(trial))
                                .withPrefix(variable.prefix)),
                        sources.stream())
                .toList();
    }

    private static boolean hasTrialValue(String map, List<ConfigurationPropertySource> sources) {
        var bound = new Binder(sources).bind(map, Bindable.mapOf(String.class, String.class));
        return bound.isBound() && bound.get().containsValue(TRIAL_VALUE);
    }

    private boolean isInPlaceholder(String variable) {
        Pattern placeholder = Pattern.compile(Pattern.quote("${" + variable) + "[:}]");
        return sources.stream()
                .anyMatch(source -> source.getUnderlyingSource() instanceof EnumerablePropertySource<?> properties
                        && Stream.of(properties.getPropertyNames())
                                .map(name -> String.valueOf(properties.getProperty(name)))
                                .anyMatch(placeholder.asPredicate()));
    }

    private static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
    }
}
