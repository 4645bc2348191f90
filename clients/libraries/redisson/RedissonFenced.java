import java.util.concurrent.TimeUnit;
import org.redisson.api.RFencedLock;

/** Redisson's lock with fencing tokens. */
public class RedissonFenced extends RedissonLocks {
    public static void main(String[] args) throws Exception {
        Adapter.serve(new RedissonFenced(), "redisson-fenced", RedissonClients.VERSION, "wait", "token", "lease", "keepalive", "check", "reentrant", "actors", "cancel");
    }

    protected RFencedLock lock(String key) { return redisson.getFencedLock(key); }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        RFencedLock lock = lock(key);
        Long token = lock.tryLockAndGetToken(waitMillis, TimeUnit.MILLISECONDS); // without arguments, it waits for ever
        if (token == null) throw new Adapter.NoEffect("held by another");
        held.put(key, lock);
        return new Adapter.Grant(token, Adapter.ttlMillis());
    }
}
