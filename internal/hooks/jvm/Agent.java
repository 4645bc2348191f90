package lockcheck;

import java.io.File;
import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.net.JarURLConnection;
import java.net.URL;
import java.net.URLClassLoader;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

/** Passes the classes that LOCKCHECK_HOOKS names to the Rewriter. */
public final class Agent implements ClassFileTransformer {
    private static final String CLASS = ".class";

    private final String[] names = System.getenv("LOCKCHECK_HOOKS").replace('.', '/').split(",");
    private final BiFunction<byte[], List<String>, byte[]> rewriter;

    /** The Rewriter gets a class loader of its own, because the client may have another version of ASM. */
    @SuppressWarnings("unchecked")
    private Agent(File folder) throws Exception {
        URL[] path = {new File(folder, "rewriter").toURI().toURL(), new File(folder, "asm.jar").toURI().toURL()};
        var loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader());
        rewriter = (BiFunction<byte[], List<String>, byte[]>) loader.loadClass("lockcheck.Rewriter").getConstructor().newInstance();
    }

    /** The argument is the folder with the agent's files. */
    public static void premain(String folder, Instrumentation instrumentation) throws Exception {
        if (!Hook.connect()) return;
        var agent = new Agent(new File(folder));
        instrumentation.addTransformer(agent);
        // While there is a transformer, the JVM reads each class of its archive from its jar too. That can double its start.
        if (agent.loadFromJars()) instrumentation.removeTransformer(agent);
    }

    /** Loads the named classes of the jars on the class path, and returns whether those are all. It initializes none. */
    private boolean loadFromJars() throws IOException {
        Set<JarFile> jars = new HashSet<>();
        for (String name : names) {
            List<URL> places = Collections.list(ClassLoader.getSystemResources(name));
            places.addAll(Collections.list(ClassLoader.getSystemResources(name + CLASS)));
            if (places.isEmpty()) return false;
            for (URL place : places) {
                if (!(place.openConnection() instanceof JarURLConnection jar)) return false;
                jars.add(jar.getJarFile());
            }
        }
        for (JarFile jar : jars) {
            for (JarEntry entry : Collections.list(jar.entries())) {
                String file = entry.getName();
                if (file.endsWith(CLASS)) loadIfNamed(file.substring(0, file.length() - CLASS.length()));
            }
        }
        return true;
    }

    private void loadIfNamed(String type) {
        try {
            if (isNamed(type)) Class.forName(type.replace('/', '.'), false, ClassLoader.getSystemClassLoader());
        } catch (ClassNotFoundException | LinkageError e) {
            // The class needs an optional dependency, so the client cannot load it either.
        }
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] bytes) {
        if (name == null || !isNamed(name)) return null;
        try {
            Class.forName(Hook.class.getName(), false, loader); // a class that cannot see the hook would fail at its first line
            var lines = new ArrayList<String>();
            byte[] hooked = rewriter.apply(bytes, lines);
            for (String line : lines) Hook.report(line);
            return hooked;
        } catch (ClassNotFoundException | RuntimeException e) {
            Hook.report("unable the class " + name + " cannot be hooked: " + e.toString().replace('\n', ' '));
            return null;
        }
    }

    private boolean isNamed(String type) {
        for (String name : names) {
            if (!type.startsWith(name)) continue;
            if (type.length() == name.length() || "/$".indexOf(type.charAt(name.length())) >= 0) return true;
        }
        return false;
    }
}
