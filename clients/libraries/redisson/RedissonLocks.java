import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.*;
import org.redisson.api.*;

/**
 * Redisson's locks, whose objects all threads share. The first argument is plain, fair or read-write. With the argument
 * fixed-lease, each acquire names its lease, which turns the watchdog off.
 */
public class RedissonLocks extends Adapter.StandardLock<RLock> {
    private static String kind;
    private static boolean fixedLease;
    private final Adapter.Recent<RLock> locks = new Adapter.Recent<>();
    private final Adapter.Recent<RReadWriteLock> pairs = new Adapter.Recent<>();
    protected RedissonClient redisson;

    public static void main(String[] args) throws Exception {
        kind = args[0];
        fixedLease = List.of(args).contains("fixed-lease");
        var can = new ArrayList<>(List.of("wait", "lease", "check", "reentrant", "actors", "cancel", "block", "confirms"));
        if (!fixedLease) can.add("keepalive");
        if (kind.equals("read-write")) can.add("shared");
        Adapter.serve(new RedissonLocks(), "redisson-" + kind, RedissonClients.VERSION, can.toArray(String[]::new));
    }

    public void open(List<String> urls, long ttlMillis) { redisson = RedissonClients.connect(urls, ttlMillis); }

    protected RLock lock(String key) {
        return switch (kind) {
            case "fair" -> locks.get(key, redisson::getFairLock);
            case "read-write" -> pairs.get(key, redisson::getReadWriteLock).writeLock();
            default -> locks.get(key, redisson::getLock);
        };
    }

    protected boolean await(RLock lock, long waitMillis) throws InterruptedException {
        if (!fixedLease) return super.await(lock, waitMillis);
        if (!Adapter.blocks()) return lock.tryLock(waitMillis, Adapter.ttlMillis(), MILLISECONDS);
        lock.lockInterruptibly(Adapter.ttlMillis(), MILLISECONDS);
        return true;
    }

    public Adapter.Grant acquireShared(String key, long waitMillis) throws Exception {
        return take(key, pairs.get(key, redisson::getReadWriteLock).readLock(), waitMillis);
    }

    public boolean check(String key) throws Exception { return held.has(key) && held.get(key).isHeldByCurrentThread(); }
}
