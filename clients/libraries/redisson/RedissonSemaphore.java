import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.List;
import org.redisson.api.*;

/** Redisson's semaphore whose permits have a lease. */
public class RedissonSemaphore implements Adapter.Lock {
    private final Adapter.Held<String> held = new Adapter.Held<>();
    private RedissonClient redisson;

    public static void main(String[] args) throws Exception {
        Adapter.serve(new RedissonSemaphore(), "redisson-semaphore", RedissonClients.VERSION, "wait", "lease", "renew", "actors", "cancel");
    }

    public int permits() { return 2; }

    public void open(List<String> urls, long ttlMillis) { redisson = RedissonClients.connect(urls, ttlMillis); }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        RPermitExpirableSemaphore semaphore = redisson.getPermitExpirableSemaphore(key);
        semaphore.trySetPermits(permits());
        String permit = semaphore.tryAcquire(waitMillis, Adapter.ttlMillis(), MILLISECONDS);
        if (permit == null) throw new Adapter.NoEffect("no permit is free");
        held.put(key, permit);
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    public Adapter.Grant renew(String key) throws Exception {
        boolean renewed = redisson.getPermitExpirableSemaphore(key).updateLeaseTime(held.get(key), Adapter.ttlMillis(), MILLISECONDS);
        if (!renewed) throw new Adapter.NoEffect("the permit has expired");
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    public void release(String key) throws Exception {
        String permit = held.remove(key);
        if (!redisson.getPermitExpirableSemaphore(key).tryRelease(permit)) throw new Adapter.NoEffect("the permit has expired");
    }
}
