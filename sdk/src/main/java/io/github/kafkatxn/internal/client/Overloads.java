package io.github.kafkatxn.internal.client;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Calls a method whose parameters differ between versions. It assigns the arguments by their types, and chooses the
 * shortest overload for which it has all of them. Not thread-safe.
 */
final class Overloads {
    private final Map<Class<?>, List<@Nullable Object>> arguments = new HashMap<>();
    private final Set<Class<?>> required = new HashSet<>();

    /** The overload must have exactly these parameters of the type. It receives the values in this order. */
    Overloads require(Class<?> type, Object... values) {
        arguments.put(type, new ArrayList<>(List.of(values)));
        required.add(type);
        return this;
    }

    /** The overload may have one parameter of the type. */
    Overloads offer(Class<?> type, @Nullable Object value) {
        arguments.put(type, Collections.singletonList(value));
        return this;
    }

    /** @param target null for a static method */
    @Nullable
    Object call(Class<?> owner, String name, @Nullable Object target) throws ReflectiveOperationException {
        Method method = Arrays.stream(owner.getMethods())
                .filter(each -> each.getName().equals(name) && fits(List.of(each.getParameterTypes())))
                .min(Comparator.comparingInt(Method::getParameterCount))
                .orElseThrow(() -> new NoSuchMethodException(owner.getName() + "." + name + " has unknown parameters"));
        List<Class<?>> types = List.of(method.getParameterTypes());
        @Nullable Object[] values = new Object[types.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = valuesOf(types.get(i)).get(Collections.frequency(types.subList(0, i), types.get(i)));
        }
        return method.invoke(target, values);
    }

    private boolean fits(List<Class<?>> types) {
        return types.containsAll(required)
                && types.stream()
                        .allMatch(type -> Collections.frequency(types, type)
                                == valuesOf(type).size());
    }

    private List<@Nullable Object> valuesOf(Class<?> type) {
        return arguments.getOrDefault(type, Collections.emptyList());
    }
}
