package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.config.Timeouts;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the active relay sends the rows to another cluster, as the relay of an application does with the rows of
 * a test that shares its database.
 *
 * <p>Only a relay with a heartbeat counts. A move to another cluster, and a new local broker, also find the rows or the
 * {@link OwnerId} of a relay that has ended, and must take over. The check compares cluster ids, which need no ACL. A
 * missing position topic would prove nothing, because a relay may be about to create it.
 *
 * <p>The thread of the relay runs the check. Any thread may ask for the result.
 */
final class OtherClusterCheck {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    /** Unavailable brokers must not delay a takeover or a close, so a later look reads a slow answer. */
    private static final Duration WAIT_PER_LOOK = Duration.ofMillis(200);

    private final Deadline firstResult = Deadline.in(Duration.ofSeconds(5));
    private final String table;
    private final String name;
    private final ClientSettings client;
    private @Nullable ClusterAdmin admin;
    private @Nullable CompletableFuture<String> question;

    /** The digest of the cluster id that the brokers of this relay have last reported. */
    private @Nullable String own;

    private volatile boolean hasResult;
    private volatile @Nullable ConfigException refusal;

    OtherClusterCheck(String name, String table, ClientSettings client) {
        this.name = name;
        this.table = table;
        this.client = client;
    }

    /**
     * The relay has read the shared row. Each mismatch needs a new answer, because the address may have moved.
     *
     * @param ofOwner the digest of the active relay's cluster, if the row names one
     * @param alive whether the heartbeat has changed since an earlier look
     */
    void look(Optional<String> ofOwner, boolean alive) {
        if (ofOwner.isEmpty() || ofOwner.get().equals(own)) {
            end();
            return;
        }
        answer().ifPresent(clusterId -> {
            own = OwnerId.digest(clusterId);
            if (ofOwner.get().equals(own)) {
                end();
            } else if (alive && refusal == null) {
                refuse(clusterId);
            }
        });
    }

    private Optional<String> answer() {
        if (admin == null) {
            admin = ClusterAdmin.lasting(client.connection(), _ -> false);
        }
        if (question == null) {
            question = admin.clusterId(Deadline.in(Timeouts.forQueries(client.values())))
                    .future();
        }
        Optional<String> answer =
                admin.answer(question, Deadline.in(WAIT_PER_LOOK)).value();
        if (answer.isPresent() || question.isCompletedExceptionally()) {
            question = null;
        }
        return answer;
    }

    private void refuse(String clusterId) {
        var reason = new ConfigException("The outbox " + name + " refuses records, because they would reach another"
                + " Kafka cluster. A running relay sends the rows of " + table + ", but not to the cluster " + clusterId
                + " of this outbox. Give a test or a second deployment its own database. In a move to another cluster,"
                + " close the outboxes of the old one");
        LOG.warn("{}: {}", name, reason.getMessage());
        publish(reason);
    }

    /** No relay of another cluster is known to be active, for example because this relay has taken over. */
    void end() {
        closeAdmin();
        publish(null);
    }

    /** The relay has stopped looking at the row. The result remains. */
    void release() {
        closeAdmin();
        publish(refusal);
    }

    private void closeAdmin() {
        if (admin != null) {
            admin.close();
        }
        admin = null;
        question = null;
    }

    private synchronized void publish(@Nullable ConfigException result) {
        refusal = result;
        hasResult = true;
        notifyAll();
    }

    Optional<ConfigException> refusal() {
        return Optional.ofNullable(refusal);
    }

    /** Waits at most until 5 s after the start of the relay. */
    void awaitFirstResult() {
        if (!hasResult) {
            synchronized (this) {
                firstResult.await(this, () -> hasResult);
            }
        }
    }
}
