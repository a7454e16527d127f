package io.github.kafkatxn.contract.promise;

import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs a test with each kind but {@link ApplicationKind#POLL}. {@link IntendedDifferencesContract} says what that kind
 * leaves to the application.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@EnumSource(mode = EXCLUDE, names = "POLL")
@interface ExceptPoll {}
