package io.github.kafkatxn.contract.environment;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;

/**
 * Loads the class path again, and refuses each write of the SDK to a final field. Java 26 throws the same exception
 * with {@code --illegal-final-field-mutation=deny}. Only JDK types can be exchanged with the loaded classes.
 */
final class FinalFieldGuard extends URLClassLoader {
    /** The architecture test allows reflection on Kafka's clients only there. */
    private static final String GUARDED_PACKAGE = "io.github.kafkatxn.internal.client.";

    FinalFieldGuard() throws MalformedURLException {
        super(new URL[0], ClassLoader.getPlatformClassLoader());
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            addURL(Path.of(entry).toUri().toURL());
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        if (!name.startsWith(GUARDED_PACKAGE)) {
            return super.findClass(name);
        }
        try (InputStream original = getResourceAsStream(name.replace('.', '/') + ".class")) {
            ClassWriter writer = new ClassWriter(0);
            new ClassReader(original).accept(new Redirection(writer), 0);
            byte[] changed = writer.toByteArray();
            return defineClass(name, changed, 0, changed.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    /** Replaces each call of a setter of {@link Field} with the method of {@link Writes} that has its name. */
    private static final class Redirection extends ClassVisitor {
        Redirection(ClassVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
            return new MethodVisitor(api, super.visitMethod(access, name, type, signature, thrown)) {
                @Override
                public void visitMethodInsn(
                        int opcode, String owner, String method, String descriptor, boolean ofInterface) {
                    if (owner.equals(Type.getInternalName(Field.class)) && method.matches("set(?!Accessible).*")) {
                        if (!Set.of("set", "setInt", "setLong", "setBoolean").contains(method)) {
                            throw new AssertionError("add the method " + method + " to " + Writes.class);
                        }
                        String withField = "(" + Type.getDescriptor(Field.class) + descriptor.substring(1);
                        super.visitMethodInsn(
                                Opcodes.INVOKESTATIC, Type.getInternalName(Writes.class), method, withField, false);
                    } else {
                        super.visitMethodInsn(opcode, owner, method, descriptor, ofInterface);
                    }
                }
            };
        }
    }

    /** The setters that the guarded classes call. */
    public static final class Writes {
        /** The refused fields, each as "Class.field". */
        static final Set<String> REFUSED = ConcurrentHashMap.newKeySet();

        private Writes() {}

        public static void set(Field field, Object target, Object value) throws IllegalAccessException {
            if (Modifier.isFinal(field.getModifiers())) {
                REFUSED.add(field.getDeclaringClass().getSimpleName() + "." + field.getName());
                throw new IllegalAccessException("cannot set the final field " + field);
            }
            field.set(target, value);
        }

        public static void setInt(Field field, Object target, int value) throws IllegalAccessException {
            set(field, target, value);
        }

        public static void setLong(Field field, Object target, long value) throws IllegalAccessException {
            set(field, target, value);
        }

        public static void setBoolean(Field field, Object target, boolean value) throws IllegalAccessException {
            set(field, target, value);
        }
    }
}
