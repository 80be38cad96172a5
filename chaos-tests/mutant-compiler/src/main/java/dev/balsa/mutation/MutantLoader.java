package dev.balsa.mutation;

import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;

/**
 * Loads a second copy of this JVM's class path in which some classes are replaced. It shares only JDK types with the
 * caller.
 */
public final class MutantLoader extends URLClassLoader {
    private final Map<String, byte[]> mutated;

    /** @param mutated the result of {@link MutantCompiler#compile}, or an empty map for a control run */
    public MutantLoader(Map<String, byte[]> mutated) {
        super(classPath(), ClassLoader.getPlatformClassLoader());
        this.mutated = mutated;
    }

    /** Instantiates this loader's copy of a public class, which the caller uses through a JDK interface. */
    public Object newInstance(Class<?> type) throws ReflectiveOperationException {
        return loadClass(type.getName()).getDeclaredConstructor().newInstance();
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        byte[] bytes = mutated.get(name);
        return bytes == null ? super.findClass(name) : defineClass(name, bytes, 0, bytes.length);
    }

    private static URL[] classPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(MutantLoader::url)
                .toArray(URL[]::new);
    }

    private static URL url(String path) {
        try {
            return Path.of(path).toUri().toURL();
        } catch (MalformedURLException e) {
            throw new IllegalArgumentException(path, e);
        }
    }
}
