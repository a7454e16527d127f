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
            case Success(var stats) -> "committed " + stats.records() + " records";
            case Retriable(var error) -> "no answer yet: " + error.action();
            case RefreshRetriable(var error) -> "outdated metadata: " + error.action();
            case Abortable(var error) -> "not committed: " + error.action();
            case ApplicationRecoverable(var error) -> "needs a recovery: " + error.action();
            case InvalidConfiguration(var error) -> "needs a change: " + error.message();
        };
    }
}
