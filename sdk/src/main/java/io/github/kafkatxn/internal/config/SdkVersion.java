package io.github.kafkatxn.internal.config;

import org.jspecify.annotations.Nullable;

/**
 * Refuses a module that uses the internals of another version of the SDK. Modules of other versions call this class, so
 * its name and its signature must not change.
 */
public final class SdkVersion {
    private SdkVersion() {}

    /**
     * Compares the manifests of two jars. Does nothing if either version is unknown.
     *
     * @param artifact the name of the module
     * @param member a class of the module
     * @throws IllegalStateException if the versions differ
     */
    public static void requireSame(String artifact, Class<?> member) {
        String sdk = versionOf(SdkVersion.class);
        String module = versionOf(member);
        if (sdk != null && module != null && !sdk.equals(module)) {
            throw new IllegalStateException(artifact + " " + module
                    + " needs the same version of kafka-txn-sdk, but the application uses " + sdk
                    + ". Import kafka-txn-bom, and remove the versions of the other kafka-txn dependencies");
        }
    }

    /** A class that an application has merged into its own jar reports the version of that application. */
    private static @Nullable String versionOf(Class<?> type) {
        String title = type.getPackage().getImplementationTitle();
        return title != null && title.startsWith("kafka-txn")
                ? type.getPackage().getImplementationVersion()
                : null;
    }
}
