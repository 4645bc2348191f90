import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.List;
import org.redisson.api.*;

/** Redisson's semaphore whose permits have a lease. */
public class RedissonSemaphore implements Adapter.Lock {
    private final Adapter.Held<String> held = new Adapter.Held<>();
    private final Adapter.Recent<RPermitExpirableSemaphore> semaphores = new Adapter.Recent<>();
    private RedissonClient redisson;

    public static void main(String[] args) throws Exception {
        Adapter.serve(new RedissonSemaphore(), "redisson-semaphore", RedissonClients.VERSION,
            "wait", "lease", "renew", "actors", "cancel", "block", "confirms");
    }

    public int permits() { return 2; }

    public void open(List<String> urls, long ttlMillis) { redisson = RedissonClients.connect(urls, ttlMillis); }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        RPermitExpirableSemaphore semaphore = semaphore(key);
        semaphore.trySetPermits(permits());
        String permit = Adapter.blocks()
            ? semaphore.acquire(Adapter.ttlMillis(), MILLISECONDS)
            : semaphore.tryAcquire(waitMillis, Adapter.ttlMillis(), MILLISECONDS);
        if (permit == null) throw new Adapter.NoEffect("no permit is free");
        held.put(key, permit);
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    public Adapter.Grant renew(String key) throws Exception {
        boolean renewed = semaphore(key).updateLeaseTime(held.get(key), Adapter.ttlMillis(), MILLISECONDS);
        if (!renewed) throw new Adapter.NoEffect("the permit has expired");
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    public void release(String key) throws Exception {
        String permit = held.release(key);
        if (!semaphore(key).tryRelease(permit)) throw new Adapter.NoEffect("the permit has expired");
    }

    private RPermitExpirableSemaphore semaphore(String key) { return semaphores.get(key, redisson::getPermitExpirableSemaphore); }
}
