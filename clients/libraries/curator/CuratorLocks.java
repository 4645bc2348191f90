import java.util.*;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.retry.RetryNTimes;

/**
 * Curator's re-entrant locks, whose objects all threads share. The first argument is mutex or read-write. With the argument
 * no-retries, the client repeats no request.
 */
public class CuratorLocks extends CuratorSession {
    /** The objects for a key. A mutex has no reader. */
    private record Sides(InterProcessMutex writer, InterProcessMutex reader) {}

    private record Taken(Sides sides, InterProcessMutex lock) {}

    private static boolean readWrite;
    private final Adapter.Recent<Sides> recent = new Adapter.Recent<>();
    private final Adapter.Held<Taken> held = new Adapter.Held<>();

    public static void main(String[] args) throws Exception {
        readWrite = args[0].equals("read-write");
        var can = new ArrayList<>(List.of("wait", "lease", "keepalive", "durable", "lost", "reentrant", "actors", "cancel", "block"));
        if (readWrite) can.add("shared");
        var locks = new CuratorLocks();
        if (List.of(args).contains("no-retries")) locks.retryPolicy = new RetryNTimes(0, 0);
        Adapter.serve(locks, "curator-" + args[0], VERSION, can.toArray(String[]::new));
    }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        Sides sides = sides(key);
        return take(key, new Taken(sides, sides.writer()), waitMillis);
    }

    public Adapter.Grant acquireShared(String key, long waitMillis) throws Exception {
        Sides sides = sides(key);
        return take(key, new Taken(sides, sides.reader()), waitMillis);
    }

    public void release(String key) throws Exception {
        InterProcessMutex lock = held.hasUsed(key) ? held.release(key).lock() : sides(key).writer();
        if (!held.has(key)) released(key);
        try {
            lock.release();
        } catch (IllegalMonitorStateException e) {
            throw new Adapter.NoEffect(e.toString());
        }
    }

    private Adapter.Grant take(String key, Taken wanted, long waitMillis) throws Exception {
        if (Adapter.blocks()) wanted.lock().acquire();
        else if (!wanted.lock().acquire(waitMillis, TimeUnit.MILLISECONDS)) throw new Adapter.NoEffect("held by another");
        held.put(key, wanted);
        return granted(key);
    }

    // A holder can enter again only through the objects that it has used.
    private Sides sides(String key) throws Exception { return held.has(key) ? held.get(key).sides() : recent.get(key, this::create); }

    private Sides create(String key) {
        if (!readWrite) return new Sides(new InterProcessMutex(curator, path(key)), null);
        var pair = new InterProcessReadWriteLock(curator, path(key));
        return new Sides(pair.writeLock(), pair.readLock());
    }
}
