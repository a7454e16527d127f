package io.github.kafkatxn.internal.stored;

import org.apache.kafka.common.config.ConfigException;

/** Stored data does not have its format. A retry cannot help, and no input record is the cause. */
public final class DamagedDataException extends ConfigException {
    private static final long serialVersionUID = 1L;

    /**
     * @param subject tells an operator where the data is
     * @param defect names the wrong part; must not quote keys or values of the application
     * @param remedy what the operator can do
     */
    public DamagedDataException(String subject, String defect, String remedy) {
        super("Cannot read " + subject + ": " + defect + ". The data is damaged, or a later version of kafka-txn has"
                + " written it. " + remedy);
    }
}
