import java.time.*;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import net.javacrumbs.shedlock.core.*;

/** The calls that ShedLock makes around a scheduled task. A subclass sets the provider in open. */
abstract class ShedLocks implements Adapter.Lock {
    static final String VERSION = Adapter.versionOf(LockProvider.class);

    private final Adapter.Held<SimpleLock> held = new Adapter.Held<>();
    // A task's name is a constant of its program. ShedLock forgets what it knows of a name once that string is garbage.
    private final Map<String, String> names = new ConcurrentHashMap<>();
    protected LockProvider provider;

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        String name = names.computeIfAbsent(key, first -> first);
        var wanted = new LockConfiguration(Instant.now(), name, lease(), Duration.ZERO);
        held.put(key, provider.lock(wanted).orElseThrow(() -> new Adapter.NoEffect("held by another")));
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    public Adapter.Grant renew(String key) throws Exception {
        SimpleLock extended = held.get(key).extend(lease(), Duration.ZERO).orElse(null);
        held.remove(key); // extend makes the old object invalid
        if (extended == null) throw new Adapter.NoEffect("the lease has ended");
        held.put(key, extended);
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    public void release(String key) throws Exception {
        boolean again = !held.has(key);
        try {
            held.release(key).unlock();
        } catch (IllegalStateException e) {
            if (again) throw new Adapter.NoEffect(e.toString()); // the object is no longer valid
            throw e;
        }
    }

    private static Duration lease() { return Duration.ofMillis(Adapter.ttlMillis()); }
}
