package io.github.kafkatxn.result;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.ReviewedFile;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/**
 * Checks that a person has reviewed the classification of every exception of kafka-clients. Two files contain the kind
 * of each exception, and the category and action for each kind and operation.
 */
class ErrorClassifierCompletenessTest {
    private static final Set<Class<?>> CATCH_ALL = Set.of(KafkaException.class, ApiException.class);

    private static final String NEW_CLASS = """
            The exceptions of kafka-clients or their kinds have changed.
            For a new class or code, find out when a broker sends it. Then list it in KnownExceptions, or in \
            exceptions-of-unknown-kind.txt if producers and consumers never receive it. \
            Add a new code to sdk/docs/reference/broker-errors.md. If its action is STOP, give it advice in \
            ConfigurationAdvice.
            These places have lists of their own, so check whether the new class belongs there: RebalanceErrors, \
            AcknowledgementErrors, RetryLoop.endsSoon, TxnOffsetCommitCall.refused, \
            TxnShareAcknowledgeCall.isCoordinatorError and Answer.Kind.of.
            For a changed kind, check that no transaction is repeated or stopped by mistake.""";

    private static final String NEW_DECISION = """
            The category or action of an error has changed.
            Check each line: no ABORT_AND_REPLAY after a commit that the coordinator may have applied (?), no action \
            that makes the caller loop, and no category ABORTABLE for an abort.""";

    @Test
    void everyExceptionIsInKnownExceptionsOrInTheReviewedFile() throws Exception {
        Set<String> reviewed = new TreeSet<>(
                ReviewedFile.named("exceptions-of-unknown-kind.txt").lines());

        Set<String> unlisted = ClientExceptions.all().stream()
                .filter(type -> !CATCH_ALL.contains(type))
                .filter(type -> KnownExceptions.listed(type)
                        .filter(listed -> !CATCH_ALL.contains(listed))
                        .isEmpty())
                .map(Class::getName)
                .collect(Collectors.toCollection(TreeSet::new));

        assertThat(unlisted).as(NEW_CLASS).isEqualTo(reviewed);
    }

    @Test
    void theKindOfEveryExceptionIsReviewed() throws Exception {
        List<String> kinds = ClientExceptions.all().stream()
                .map(ErrorClassifierCompletenessTest::kindLine)
                .toList();

        ReviewedFile.named("exception-kinds.txt").assertEqualTo(kinds, NEW_CLASS);
    }

    @Test
    void theExceptionClassOfEveryErrorCodeIsReviewed() throws Exception {
        List<Class<?>> reviewed = ClientExceptions.all();

        for (Errors code : Errors.values()) {
            if (code != Errors.NONE) {
                assertThat(reviewed)
                        .as("%s: %s", code, NEW_CLASS)
                        .contains(code.exception().getClass());
            }
        }
    }

    @Test
    void theActionForEveryOperationAndKindIsReviewed() {
        List<String> decisions = new ArrayList<>();
        for (Operation operation : Operation.values()) {
            for (ExceptionKind kind : ExceptionKind.values()) {
                decisions.add(decisionLine(operation, kind));
            }
        }

        ReviewedFile.named("error-decisions.txt").assertEqualTo(decisions, NEW_DECISION);
    }

    /** For some errors the client has no exception class. So the SDK compares these texts. */
    @Test
    void kafkaClientsStillContainsTheComparedMessages() throws Exception {
        String manager = "clients/producer/internals/TransactionManager";
        assertThat(constantsOf(manager))
                .contains(Failure.ERROR_STATE)
                .contains(Failure.BROKEN_STATE)
                .contains(Failure.COMMIT_PENDING.split("commitTransaction", -1))
                .contains("commitTransaction");
        assertThat(constantsOf("clients/producer/internals/Sender")).contains(Failure.INVALID_NEIGHBOUR);

        // SpecificExceptions and ConfigurationAdvice
        assertThat(constantsOf(manager + "$InitProducerIdHandler"))
                .contains("Unexpected error in InitProducerIdResponse; ");
        assertThat(constantsOf(manager + "$TxnOffsetCommitHandler"))
                .contains("Unexpected error in TxnOffsetCommitResponse: ");
        assertThat(constantsOf(manager + "$AddOffsetsToTxnHandler"))
                .contains("Unexpected error in AddOffsetsToTxnResponse: ");
        assertThat(constantsOf(manager + "$FindCoordinatorHandler"))
                .contains("Could not find a coordinator with type %s with key %s due to unexpected error: %s");

        // LostPartitions
        assertThat(constantsOf("clients/consumer/internals/SubscriptionState"))
                .contains("No current assignment for partition");
        for (String consumer : List.of("ClassicKafkaConsumer", "AsyncKafkaConsumer")) {
            assertThat(constantsOf("clients/consumer/internals/" + consumer))
                    .contains("You can only check the position for partitions assigned");
        }

        // Bootstrap
        assertThat(constantsOf("clients/ClientUtils")).contains("No resolvable bootstrap urls");

        // LoginErrors
        assertThat(constantsOf("common/security/oauthbearer/OAuthBearerLoginModule"))
                .contains("retrieving token");
        assertThat(constantsOf("common/security/oauthbearer/internals/secured/HttpJwtRetriever"))
                .contains("UnretryableException");

        // LoopErrors
        assertThat(constantsOf("clients/consumer/internals/CompletedFetch"))
                .contains(" If needed, please seek past the record to continue consumption.");

        // AdminOwner
        String admin = "clients/admin/KafkaAdminClient";
        assertThat(constantsOf(admin + "$AdminClientRunnable")).contains("AdminClient is closing");

        // MissingPartition, and SendFailures of the outbox
        assertThat(constantsOf("clients/producer/KafkaProducer"))
                .contains(
                        "Topic %s not present in metadata",
                        "Partition %d of topic %s with partition count %d is not present in metadata")
                .contains("max.request.size", "buffer.memory");
    }

    private static String constantsOf(String type) throws IOException {
        String file = "/org/apache/kafka/" + type + ".class";
        try (InputStream in = requireNonNull(Errors.class.getResourceAsStream(file), file)) {
            return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    private static String kindLine(Class<?> type) {
        String kind = KnownExceptions.listed(type)
                .map(listed -> KnownExceptions.kindOf(type).name())
                .orElse("-");
        String codes = ClientExceptions.codes(type).stream().map(Errors::name).collect(Collectors.joining(" "));
        return "%s %s %s".formatted(type.getName(), kind, codes).strip();
    }

    private static String decisionLine(Operation operation, ExceptionKind kind) {
        String usable = action(operation, kind, Condition.USABLE);
        String otherwise = Stream.of(Condition.values())
                .filter(condition -> !action(operation, kind, condition).equals(usable))
                .map(condition -> " " + condition + "=" + action(operation, kind, condition))
                .collect(Collectors.joining());
        return "%s %s %s %s%s".formatted(operation.name(), kind, Categories.of(operation, kind), usable, otherwise);
    }

    private static String action(Operation operation, ExceptionKind kind, Condition condition) {
        TxnError error = ErrorClassifier.error(operation, new Failure(new KafkaException("any"), kind), condition);
        return error.action() + (error.inDoubt() ? "?" : "") + (error.recordLevel() ? "!" : "");
    }
}
