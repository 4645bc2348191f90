import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.recipes.locks.*;

/** Curator's semaphore. */
public class CuratorSemaphore extends CuratorSession {
    private final Adapter.Held<Lease> held = new Adapter.Held<>();
    private final Adapter.Recent<InterProcessSemaphoreV2> semaphores = new Adapter.Recent<>();

    public static void main(String[] args) throws Exception {
        Adapter.serve(new CuratorSemaphore(), "curator-semaphore", VERSION,
            "wait", "lease", "keepalive", "durable", "lost", "actors", "cancel", "block");
    }

    public int permits() { return 2; }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        InterProcessSemaphoreV2 semaphore = semaphores.get(key, k -> new InterProcessSemaphoreV2(curator, path(k), permits()));
        Lease lease = Adapter.blocks() ? semaphore.acquire() : semaphore.acquire(waitMillis, TimeUnit.MILLISECONDS);
        if (lease == null) throw new Adapter.NoEffect("no lease is free");
        held.put(key, lease);
        return granted(key);
    }

    public void release(String key) throws Exception {
        released(key);
        held.release(key).close();
    }
}
