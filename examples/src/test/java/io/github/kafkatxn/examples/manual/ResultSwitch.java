package io.github.kafkatxn.examples.manual;

import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.result.TxnResult.Abortable;
import io.github.kafkatxn.result.TxnResult.ApplicationRecoverable;
import io.github.kafkatxn.result.TxnResult.InvalidConfiguration;
import io.github.kafkatxn.result.TxnResult.RefreshRetriable;
import io.github.kafkatxn.result.TxnResult.Retriable;
import io.github.kafkatxn.result.TxnResult.Success;

/** The switch of the guide producer.md. It compiles without a default. */
class ResultSwitch {
    static String describe(TxnResult<TransactionStats> result) {
        return switch (result) {
            case Success<TransactionStats> done -> "committed " + done.value().records() + " records";
            case Retriable<?> failed -> "no answer yet: " + failed.failure().action();
            case RefreshRetriable<?> failed ->
                "outdated metadata: " + failed.failure().action();
            case Abortable<?> failed -> "not committed: " + failed.failure().action();
            case ApplicationRecoverable<?> failed ->
                "needs a recovery: " + failed.failure().action();
            case InvalidConfiguration<?> failed ->
                "needs a change: " + failed.failure().message();
        };
    }
}
