import java.util.*;
import org.redisson.api.*;

/** Redisson's locks with a watchdog. The argument is plain, fair or read-write. */
public class RedissonLocks extends Adapter.StandardLock<RLock> {
    private static String kind;
    protected RedissonClient redisson;

    public static void main(String[] args) throws Exception {
        kind = args[0];
        var can = new ArrayList<>(List.of("wait", "lease", "keepalive", "check", "reentrant", "actors", "cancel", "block", "confirms"));
        if (kind.equals("read-write")) can.add("shared");
        Adapter.serve(new RedissonLocks(), "redisson-" + kind, RedissonClients.VERSION, can.toArray(String[]::new));
    }

    public void open(List<String> urls, long ttlMillis) { redisson = RedissonClients.connect(urls, ttlMillis); }

    protected RLock lock(String key) {
        return switch (kind) {
            case "fair" -> redisson.getFairLock(key);
            case "read-write" -> redisson.getReadWriteLock(key).writeLock();
            default -> redisson.getLock(key);
        };
    }

    public Adapter.Grant acquireShared(String key, long waitMillis) throws Exception {
        return take(key, redisson.getReadWriteLock(key).readLock(), waitMillis);
    }

    public boolean check(String key) throws Exception { return held.has(key) && held.get(key).isHeldByCurrentThread(); }
}
