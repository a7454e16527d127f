package io.github.kafkatxn.cluster.fault;

import java.time.Duration;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Plans a fault for requests. Chain the calls in this order: selectors such as {@link #topic}, how often the fault
 * happens, such as {@link #times}, and the effect, such as {@link #dropAfterHandling()}. The last call creates the
 * rule, and the rule applies at once. A second choice of how often the fault happens throws an
 * {@link IllegalStateException}. Not thread-safe.
 *
 * <p>At most one rule changes what happens to a request: the oldest rule that selects it and is due. A rule with
 * {@code onCall(3)}, for example, leaves the first two requests to later rules.
 */
public interface Fault extends Selection<Fault> {

    /**
     * Applies the fault to the first selected request only. This is the default.
     *
     * @return this
     */
    Fault once();

    /**
     * Applies the fault to the first selected requests.
     *
     * @param count the number of requests, at least 1
     * @return this
     */
    Fault times(int count);

    /**
     * Applies the fault to one selected request only. Requests to which an older rule applies do not count. So to fail
     * the second and the fourth request, plan {@code onCall(4)} first, and then {@code onCall(2)}.
     *
     * @param number the number of the request; the first one has number 1
     * @return this
     */
    Fault onCall(int number);

    /**
     * Applies the fault to every selected request until the rule is removed.
     *
     * @return this
     */
    Fault everyTime();

    /**
     * The node does not handle the request and responds with an error, which it sets in every error field of the
     * response.
     *
     * <p>If topics or partitions are selected, and the response has an error field for each of them, only the selected
     * ones fail and the node handles the others. This does not work for OffsetDelete, nor for requests of share groups
     * other than TxnShareAcknowledge: there the whole request fails.
     *
     * @param error any error except {@link Errors#NONE}
     * @return the rule
     */
    FaultRule answerWith(Errors error);

    /**
     * The node handles the request, and the test changes the response before the node sends it.
     *
     * @param type the class of the response, such as {@code EndTxnResponseData.class}
     * @param change changes the response; runs on the thread of the node and must not block
     * @param <A> the class of the response
     * @return the rule
     */
    <A extends ApiMessage> FaultRule changeAnswer(Class<A> type, Consumer<? super A> change);

    /**
     * The node handles the request after a delay, even if the client has closed the connection in the meantime. Later
     * requests on the same connection wait, too; other connections do not.
     *
     * @param delay the delay in real time, also with a {@link io.github.kafkatxn.cluster.ManualClock}
     * @return the rule
     */
    FaultRule delay(Duration delay);

    /**
     * The node handles the request at once and sends the response after a delay.
     *
     * @param delay the delay in real time, also with a {@link io.github.kafkatxn.cluster.ManualClock}
     * @return the rule
     */
    FaultRule delayAnswer(Duration delay);

    /**
     * The node does not handle the request until the test calls {@link FaultRule#release()}. Then it handles the
     * request even if the client has closed the connection. {@link FaultRule#awaitHit()} returns as soon as the request
     * has arrived.
     *
     * @return the rule
     */
    FaultRule hold();

    /**
     * The node handles the request, but does not respond until the test calls {@link FaultRule#release()}.
     * {@link FaultRule#awaitHit()} returns as soon as the node has handled the request.
     *
     * @return the rule
     */
    FaultRule holdAnswer();

    /**
     * The request is lost: the node does not handle it. The connection stays open, but the node never responds on it
     * again.
     *
     * @return the rule
     */
    FaultRule dropBeforeHandling();

    /**
     * The response is lost: the node handles the request, but does not respond. The connection stays open, but the node
     * never responds on it again. With EndTxn, the producer cannot know whether its transaction was committed.
     *
     * <p>The client waits for its {@code request.timeout.ms}. So a producer of the SDK asks again only after 15 s,
     * whatever its {@code callTimeout} is.
     *
     * @return the rule
     */
    FaultRule dropAfterHandling();

    /**
     * The node closes the connection and does not handle the request.
     *
     * @return the rule
     */
    FaultRule closeBeforeHandling();

    /**
     * The node handles the request and closes the connection instead of responding.
     *
     * @return the rule
     */
    FaultRule closeAfterHandling();

    /**
     * The node handles the request twice and sends the second response, as if the sender had repeated the request. Use
     * this for duplicate transaction markers, for example.
     *
     * @return the rule
     */
    FaultRule handleTwice();

    /**
     * The node responds with stale metadata: the leaders, coordinators and topic ids of the moment when this method is
     * called. For Metadata, DescribeTopicPartitions, DescribeCluster and FindCoordinator.
     *
     * @return the rule
     */
    FaultRule answerAsOfNow();

    /**
     * The node handles the request normally, and the rule only counts it, so that a test can wait for it. To count more
     * than the first request, call {@link #everyTime()} before this method. Other rules still apply to the same
     * request, and {@link FaultPlan#verifyUsed()} ignores this rule.
     *
     * @return the rule
     */
    FaultRule observe();
}
