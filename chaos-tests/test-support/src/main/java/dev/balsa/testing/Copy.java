package dev.balsa.testing;

import java.io.Serializable;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Copies a public record with named changes, so that settings need no method per component: {@code
 * Copy.of(PartitionSettings.DEFAULT).with(PartitionSettings::maxFetchWaiters, 10).build()}. Not thread-safe.
 */
public final class Copy<R extends Record> {
    /** A method reference to an accessor. It is serializable, which reveals its name. */
    public interface Component<R> extends Function<R, Object>, Serializable {}

    private final R original;
    private final Map<String, Object> changes = new HashMap<>();

    private Copy(R original) {
        this.original = original;
    }

    public static <R extends Record> Copy<R> of(R original) {
        return new Copy<>(original);
    }

    public Copy<R> with(Component<R> component, Object value) {
        try {
            Method describe = component.getClass().getDeclaredMethod("writeReplace");
            describe.setAccessible(true);
            changes.put(((SerializedLambda) describe.invoke(component)).getImplMethodName(), value);
            return this;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("not a method reference: " + component, e);
        }
    }

    /** @throws IllegalArgumentException if a change names no component, or the record rejects a value */
    @SuppressWarnings("unchecked") // The constructor is that of the original's class.
    public R build() {
        RecordComponent[] components = original.getClass().getRecordComponents();
        Class<?>[] types = new Class<?>[components.length];
        Object[] values = new Object[components.length];
        Map<String, Object> unused = new HashMap<>(changes);
        try {
            for (int i = 0; i < components.length; i++) {
                Object change = unused.remove(components[i].getName());
                types[i] = components[i].getType();
                values[i] =
                        change != null ? change : components[i].getAccessor().invoke(original);
            }
            if (!unused.isEmpty()) {
                throw new IllegalArgumentException("no such components: " + unused.keySet());
            }
            return (R) original.getClass().getConstructor(types).newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("cannot apply " + changes + " to " + original, e);
        }
    }
}
