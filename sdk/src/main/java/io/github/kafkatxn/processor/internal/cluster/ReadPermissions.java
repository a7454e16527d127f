package io.github.kafkatxn.processor.internal.cluster;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.admin.Answers;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.processor.internal.settings.InputTopics;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.acl.AclOperation;

/** Asks the brokers which input topics the principal may read. */
public final class ReadPermissions {
    private ReadPermissions() {}

    /** {@return the existing input topics, named or matched, that no broker reports as forbidden} Does not wait. */
    public static Answer<Set<String>> readableInputs(InputTopics inputs, AdminQueries cluster) {
        Deadline deadline = cluster.deadline();
        var topics = cluster.admin().topics();
        return topics.names(deadline)
                .then(names -> topics.describeWithAcls(
                                names.stream().filter(inputs::contains).toList(), deadline)
                        .settled())
                .map(ReadPermissions::readable);
    }

    private static Set<String> readable(Answers<String, TopicDescription> topics) {
        Set<String> readable = new HashSet<>();
        topics.unless(Kind.MISSING, Kind.NOT_ALLOWED).forEach((name, topic) -> {
            Set<AclOperation> operations = topic.authorizedOperations();
            if (operations == null || operations.contains(AclOperation.READ)) {
                readable.add(name);
            }
        });
        return readable;
    }
}
