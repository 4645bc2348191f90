import java.util.*;
import java.util.concurrent.*;
import org.apache.curator.framework.recipes.locks.*;

/** Curator's re-entrant locks. The argument is mutex or read-write. All threads share the object for a key. */
public class CuratorLocks extends CuratorSession {
    private static boolean readWrite;
    private final Map<String, InterProcessMutex> mutexes = new ConcurrentHashMap<>();
    private final Map<String, InterProcessReadWriteLock> pairs = new ConcurrentHashMap<>();
    private final Adapter.Held<InterProcessMutex> held = new Adapter.Held<>();

    public static void main(String[] args) throws Exception {
        readWrite = args[0].equals("read-write");
        var can = new ArrayList<>(List.of("wait", "lease", "keepalive", "durable", "lost", "reentrant", "actors"));
        if (readWrite) can.add("shared");
        Adapter.serve(new CuratorLocks(), "curator-" + args[0], VERSION, can.toArray(String[]::new));
    }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        return take(key, readWrite ? pair(key).writeLock() : mutex(key), waitMillis);
    }

    public Adapter.Grant acquireShared(String key, long waitMillis) throws Exception {
        return take(key, pair(key).readLock(), waitMillis);
    }

    public void release(String key) throws Exception {
        InterProcessMutex lock = held.remove(key);
        if (!held.has(key)) released(key);
        lock.release();
    }

    private Adapter.Grant take(String key, InterProcessMutex lock, long waitMillis) throws Exception {
        if (!lock.acquire(waitMillis, TimeUnit.MILLISECONDS)) throw new Adapter.NoEffect("held by another");
        held.put(key, lock);
        return granted(key);
    }

    private InterProcessMutex mutex(String key) {
        return mutexes.computeIfAbsent(key, k -> new InterProcessMutex(curator, path(k)));
    }

    private InterProcessReadWriteLock pair(String key) {
        return pairs.computeIfAbsent(key, k -> new InterProcessReadWriteLock(curator, path(k)));
    }
}
