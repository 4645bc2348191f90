import java.util.concurrent.TimeUnit;
import org.redisson.api.RFencedLock;

/** Redisson's lock with fencing tokens. */
public class RedissonFenced extends RedissonLocks {
    private final Adapter.Recent<RFencedLock> locks = new Adapter.Recent<>();

    public static void main(String[] args) throws Exception {
        Adapter.serve(new RedissonFenced(), "redisson-fenced", RedissonClients.VERSION,
            "wait", "token", "lease", "keepalive", "check", "reentrant", "actors", "cancel", "block", "confirms");
    }

    protected RFencedLock lock(String key) { return locks.get(key, redisson::getFencedLock); }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        RFencedLock lock = lock(key);
        Long token = Adapter.blocks() ? lock.lockAndGetToken() : lock.tryLockAndGetToken(waitMillis, TimeUnit.MILLISECONDS);
        if (token == null) throw new Adapter.NoEffect("held by another");
        held.put(key, lock);
        return new Adapter.Grant(token, Adapter.ttlMillis());
    }
}
