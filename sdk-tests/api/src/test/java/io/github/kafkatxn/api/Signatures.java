package io.github.kafkatxn.api;

import static java.lang.reflect.Modifier.isAbstract;
import static java.lang.reflect.Modifier.isFinal;
import static java.lang.reflect.Modifier.isProtected;
import static java.lang.reflect.Modifier.isPublic;
import static java.lang.reflect.Modifier.isStatic;

import java.io.IOException;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.Target;
import java.lang.reflect.Executable;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the public and protected signatures of one type. Inherited members count as members of that type. */
final class Signatures {
    private static final String ROOT = "io.github.kafkatxn.";

    private final Api api;
    private final Class<?> type;

    private Signatures(Api api, Class<?> type) {
        this.api = api;
        this.type = type;
    }

    /** Describes the types in a jar or folder, except those of internal and shaded packages. */
    static Api of(Path classes, ClassLoader loader) throws IOException, ClassNotFoundException {
        if (Files.isRegularFile(classes)) {
            try (FileSystem jar = FileSystems.newFileSystem(classes)) {
                return of(jar.getPath("/"), loader);
            }
        }
        Api api = new Api();
        try (Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.toList()) {
                String name = classes.relativize(file).toString().replaceAll("[/\\\\]", ".");
                if (name.endsWith(".class") && isOwn(name) && !isInternal(name)) {
                    Class<?> type = Class.forName(name.substring(0, name.lastIndexOf('.')), false, loader);
                    if (isVisible(type)) {
                        new Signatures(api, type).describe();
                    }
                }
            }
        }
        return api;
    }

    private void describe() {
        add(modifiers(type.getModifiers()) + typeParameters(type.getTypeParameters()) + kind());
        hierarchy(type)
                .flatMap(Signatures::parents)
                .filter(parent -> parent != Object.class && isVisible(raw(parent)))
                .forEach(parent -> add("is a " + name(parent)));
        hierarchy(type).flatMap(owner -> visible(owner.getDeclaredFields())).forEach(field -> {
            add(modifiers(field.getModifiers()) + name(field.getGenericType()) + " " + field.getName());
            addIf(field.isEnumConstant(), "case " + field.getName());
            addIf(!isFinal(field.getModifiers()), "users can assign " + field.getName());
        });
        visible(type.getDeclaredConstructors()).forEach(constructor -> add(signature(constructor, "new")));
        methods().stream()
                .filter(method -> isOwn(method.getDeclaringClass().getName()) && !isOfObject(method))
                .forEach(
                        method -> add(signature(method, name(method.getGenericReturnType()) + " " + method.getName())));
        boolean hasConstructor =
                visible(type.getDeclaredConstructors()).findAny().isPresent();
        addIf(hasConstructor && !isAbstract(type.getModifiers()), "users can instantiate it");
        if (type.isAnnotation()) {
            describeAnnotation();
        } else if (type.isSealed()) {
            Stream.of(type.getPermittedSubclasses())
                    .forEach(subtype -> api.addDuty(type.getName(), "expect " + name(subtype)));
        } else if (type.isInterface() || (hasConstructor && !isFinal(type.getModifiers()))) {
            describeForSubtypes();
        }
    }

    private void describeForSubtypes() {
        add("users can extend it");
        List<Method> methods = methods().stream()
                .filter(method -> !isStatic(method.getModifiers()) && !isOfObject(method))
                .toList();
        List<Method> open = methods.stream()
                .filter(method -> isAbstract(method.getModifiers()))
                .toList();
        open.forEach(method -> api.addDuty(type.getName(), "implement " + erased(method)));
        if (type.isInterface()) {
            addIf(open.size() == 1, "users can write it as a lambda");
        } else {
            methods.stream()
                    .filter(method -> isOwn(method.getDeclaringClass().getName()) && !isFinal(method.getModifiers()))
                    .forEach(method -> add("users can override " + erased(method)));
        }
    }

    private void describeAnnotation() {
        visible(type.getDeclaredMethods())
                .filter(element -> element.getDefaultValue() == null)
                .forEach(element -> api.addDuty(type.getName(), "set " + element.getName()));
        Stream.ofNullable(type.getAnnotation(Target.class))
                .flatMap(target -> Stream.of(target.value()))
                .forEach(target -> add("target " + target));
        Stream.ofNullable(type.getAnnotation(Retention.class))
                .forEach(retention -> add("retention " + retention.value()));
        addIf(type.isAnnotationPresent(Inherited.class), "inherited");
    }

    /** {@code getMethods()} omits protected methods, and has bridges for those of a package-private superclass. */
    private Collection<Method> methods() {
        Map<String, Method> methods = new HashMap<>();
        Stream.concat(
                        visible(type.getMethods()),
                        hierarchy(type)
                                .filter(owner -> !owner.isInterface())
                                .flatMap(owner -> visible(owner.getDeclaredMethods())))
                .forEach(method -> methods.putIfAbsent(erased(method), method));
        return methods.values();
    }

    private String kind() {
        if (type.isInterface()) {
            return type.isAnnotation() ? "@interface" : "interface";
        }
        return "class";
    }

    private void add(String fact) {
        api.add(type.getName(), fact);
    }

    private void addIf(boolean condition, String fact) {
        if (condition) {
            add(fact);
        }
    }

    /** Ends at the types of other libraries, so that the description does not depend on their versions. */
    private static Stream<Class<?>> hierarchy(Class<?> type) {
        return isOwn(type.getName())
                ? Stream.concat(Stream.of(type), parents(type).flatMap(parent -> hierarchy(raw(parent))))
                : Stream.empty();
    }

    private static Stream<Type> parents(Class<?> type) {
        return Stream.concat(Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()));
    }

    private static Class<?> raw(Type type) {
        return (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    }

    private static String signature(Executable member, String name) {
        String parameters = names(member.getGenericParameterTypes(), ", ");
        String exceptions = names(member.getGenericExceptionTypes(), ", ");
        return modifiers(member.getModifiers()) + typeParameters(member.getTypeParameters()) + name
                + "(" + (member.isVarArgs() ? parameters.replaceFirst("\\[]$", "...") : parameters) + ")"
                + (exceptions.isEmpty() ? "" : " throws " + exceptions);
    }

    private static String erased(Method method) {
        return method.getName() + "(" + names(method.getParameterTypes(), ", ") + ")";
    }

    private static String modifiers(int all) {
        return Modifier.toString(all & (Modifier.PUBLIC | Modifier.PROTECTED | Modifier.STATIC)) + " ";
    }

    private static String typeParameters(TypeVariable<?>[] variables) {
        return variables.length == 0
                ? ""
                : Stream.of(variables)
                        .map(variable -> variable.getName() + " extends " + names(variable.getBounds(), " & "))
                        .map(variable -> variable.replaceFirst(" extends Object$", ""))
                        .collect(Collectors.joining(", ", "<", "> "));
    }

    private static String names(Type[] types, String separator) {
        return Stream.of(types).map(Signatures::name).collect(Collectors.joining(separator));
    }

    private static String name(Type type) {
        return type.getTypeName().replace(ROOT, "").replaceAll("java\\.(lang|util|time)\\.(?=[A-Z])", "");
    }

    private static <M extends Member> Stream<M> visible(M[] members) {
        return Stream.of(members).filter(member -> !member.isSynthetic() && isVisible(member.getModifiers()));
    }

    private static boolean isVisible(Class<?> type) {
        Class<?> outer = type.getEnclosingClass();
        return isVisible(type.getModifiers()) && !isInternal(type.getName()) && (outer == null || isVisible(outer));
    }

    private static boolean isVisible(int modifiers) {
        return isPublic(modifiers) || isProtected(modifiers);
    }

    private static boolean isOfObject(Method method) {
        return List.of("toString()", "hashCode()", "equals(Object)").contains(erased(method));
    }

    private static boolean isOwn(String name) {
        return name.startsWith(ROOT) && !name.startsWith(ROOT + "shaded.");
    }

    private static boolean isInternal(String name) {
        return name.contains(".internal.");
    }
}
