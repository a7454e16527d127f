import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.result.TxnResult.*;

/** The switch of the guide producer.md. ReadmeTest compiles it. */
class ResultSwitch {
    static String describe(TxnResult<TransactionStats> result) {
        return switch (result) {
            case Success<TransactionStats> done ->
                "committed " + done.value().records() + " records";
            case Retriable<TransactionStats> late ->
                "no answer yet: " + late.failure().action();
            case RefreshRetriable<TransactionStats> moved ->
                "outdated metadata: " + moved.failure().action();
            case Abortable<TransactionStats> failed ->
                "not committed: " + failed.failure().action();
            case ApplicationRecoverable<TransactionStats> fenced ->
                "needs a recovery: " + fenced.failure().action();
            case InvalidConfiguration<TransactionStats> wrong ->
                "needs a change: " + wrong.failure().message();
        };
    }
}
