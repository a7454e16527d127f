package io.github.kafkatxn.spring;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads from class files which methods a method calls. It does not see the calls in a lambda. */
final class MethodCalls {
    private static final Logger LOG = LoggerFactory.getLogger(MethodCalls.class);

    /**
     * A call in a class file.
     *
     * @param owner the name of the type through which the code calls the method
     * @param virtual false for a static method, and for a call through {@code super}
     */
    record Call(String owner, String name, String descriptor, boolean virtual) {
        /** {@return the owner, unless it is of the language or of Spring} A {@code Runnable}, say, is rarely a bean. */
        Optional<Class<?>> ownerOfApplication(@Nullable ClassLoader loader) {
            if (owner.matches("(java|javax|jakarta|kotlin|org\\.springframework)\\..*|.*\\[]")) {
                return Optional.empty();
            }
            try {
                return Optional.of(ClassUtils.forName(owner, loader));
            } catch (ClassNotFoundException | LinkageError e) {
                LOG.debug("Cannot follow the call {}", this, e);
                return Optional.empty();
            }
        }

        /** {@return the method that this call runs in an object of the given class} */
        Optional<Method> methodIn(Class<?> type) {
            try {
                return Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
                        .filter(method -> isMethod(method, name, descriptor))
                        .findFirst();
            } catch (IllegalStateException | LinkageError e) {
                // A signature names a class of an optional library.
                LOG.debug("Cannot follow the call {}", this, e);
                return Optional.empty();
            }
        }
    }

    private MethodCalls() {}

    /** {@return the calls of the method, and of the methods that it reaches without a proxy, such as private ones} */
    static Set<Call> of(Method method) {
        Set<Call> reached = new LinkedHashSet<>();
        follow(method, reached);
        return reached;
    }

    private static void follow(Method method, Set<Call> reached) {
        for (Call call : read(method)) {
            if (reached.add(call)) {
                call.ownerOfApplication(method.getDeclaringClass().getClassLoader())
                        .flatMap(call::methodIn)
                        .filter(target -> !call.virtual || Modifier.isPrivate(target.getModifiers()))
                        .ifPresent(target -> follow(target, reached));
            }
        }
    }

    private static Set<Call> read(Method method) {
        Set<Call> calls = new LinkedHashSet<>();
        var body = new MethodVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public void visitMethodInsn(int opcode, String owner, String name, String type, boolean ofInterface) {
                boolean virtual = opcode == Opcodes.INVOKEVIRTUAL || opcode == Opcodes.INVOKEINTERFACE;
                calls.add(new Call(Type.getObjectType(owner).getClassName(), name, type, virtual));
            }
        };
        var methods = new ClassVisitor(SpringAsmInfo.ASM_VERSION) {
            @Override
            public @Nullable MethodVisitor visitMethod(
                    int access, String name, String type, @Nullable String signature, String @Nullable [] thrown) {
                return isMethod(method, name, type) ? body : null;
            }
        };
        Class<?> owner = method.getDeclaringClass();
        try (InputStream file = owner.getResourceAsStream(ClassUtils.getClassFileName(owner))) {
            new ClassReader(file).accept(methods, ClassReader.SKIP_DEBUG);
        } catch (IOException | IllegalArgumentException e) {
            // A native image has no class files.
            LOG.debug("Cannot read the calls of {}", method, e);
        }
        return calls;
    }

    private static boolean isMethod(Method method, String name, String descriptor) {
        return method.getName().equals(name) && Type.getMethodDescriptor(method).equals(descriptor);
    }
}
