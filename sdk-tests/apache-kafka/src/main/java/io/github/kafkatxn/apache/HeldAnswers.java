package io.github.kafkatxn.apache;

/**
 * The result of {@link Relay#holdAnswers}.
 *
 * @deprecated Use {@link HeldResponses}.
 */
@Deprecated
public sealed interface HeldAnswers extends AutoCloseable permits HeldResponses {
    /** See {@link HeldResponses#await}. */
    void await();

    @Override
    void close();
}
