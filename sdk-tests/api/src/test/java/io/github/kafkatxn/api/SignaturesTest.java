package io.github.kafkatxn.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compiles two versions of a public type, and compares them as the build compares a jar with its release. */
class SignaturesTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A { public class B {} }         | class A { class B {} }                      | A$B is missing
            class A { protected void m() {} }     | class A { void m() {} }                     | protected void m()
            class A { public void m() {} }        | class A { public static void m() {} }       | public void m()
            class A { public void m() {} }        | class A { public final void m() {} }        | override m()
            class A { public int f; }             | class A { public final int f = 0; }         | assign f
            class A {}                            | final class A {}                            | extend it
            class A {}                            | abstract class A {}                         | instantiate it
            class A<T> {}                         | class A<T extends Number> {}                | <T> class
            class A implements Cloneable {}       | class A {}                                  | is a Cloneable
            record A(int a) {}                    | record A(int a, int b) {}                   | new(int)
            enum A { B, C }                       | enum A { B; public static final A C = B; }  | case C
            interface A { Class<Long> m(); }      | interface A { Class<Byte> m(); }            | Class<Long> m()
            interface A { void m(int... a); }     | interface A { void m(int[] a); }            | m(int...)
            interface A { void m(); }             | interface A { void m() throws Exception; }  | void m()
            interface A { void m(); }             | interface A { default void m() {} }         | lambda
            interface A { default void m() {} }   | interface A { void m(); }                   | implement m()
            interface A {}                        | interface A extends Runnable {}             | implement run()
            @interface A {}                       | @interface A { int m(); }                   | set m
            """)
    void findsABreak(String released, String changed, String message) throws Exception {
        assertThat(breaks(released, changed)).anyMatch(line -> line.contains(message));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            final class A { void m() {} }  | class A { public int f; public interface B { void m(); } }
            class A { public void m() {} } | class A extends B {} class B { public synchronized void m() {} }
            interface A { void m(); }      | interface A { @Deprecated void m(); default void n() {} }
            record A(int a) {}             | record A(int a, int b) { public A(int a) { this(a, 0); } }
            enum A { B }                   | enum A { B, C }
            @interface A {}                | @interface A { int m() default 0; }
            """)
    void acceptsAnAddition(String released, String changed) throws Exception {
        assertThat(breaks(released, changed)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "interface A { void m(Hidden a); }",
                "interface A { Class<? extends Hidden[]> m(); }",
                "interface A { <T extends Hidden> void m(); }",
                "interface A { void m() throws Hidden; }",
                "interface A extends Comparable<Hidden> {}",
                "class A<T extends Hidden> {}",
                "class A { protected Hidden f; }",
                "class A { public A(Hidden a) {} }",
                "class A extends B {} class B { public void m(Hidden a) {} }"
            })
    void findsAnInternalTypeInAPublicSignature(String type) throws Exception {
        assertThat(compile(type).usesOfInternalTypes()).isNotEmpty().allMatch(use -> use.contains("internal.Hidden"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "class A { private Hidden f; A(Hidden a) {} Hidden m() { return f; } }",
                "class A { class B { public Hidden f; } }",
                "class A extends Hidden {}",
                "interface A { boolean internal(); }"
            })
    void acceptsAnInternalTypeThatUsersNeedNotName(String type) throws Exception {
        assertThat(compile(type).usesOfInternalTypes()).isEmpty();
    }

    private List<String> breaks(String released, String changed) throws Exception {
        Path file = folder.resolve("released.txt");
        compile(released).write(file);
        return compile(changed).breaksOf(Api.read(file));
    }

    private Api compile(String type) throws Exception {
        Path classes = Files.createTempDirectory(folder, "classes");
        Path source = Files.writeString(
                classes.resolve("A.java"),
                "package io.github.kafkatxn; import io.github.kafkatxn.internal.Hidden; public " + type);
        Path hidden = Files.writeString(
                classes.resolve("Hidden.java"),
                "package io.github.kafkatxn.internal; public class Hidden extends Exception {}");
        String[] arguments = {
            "-proc:none", "-cp", classes.toString(), "-d", classes.toString(), source.toString(), hidden.toString()
        };
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .isZero();
        try (var loader = new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
            return Signatures.of(classes, loader);
        }
    }
}
