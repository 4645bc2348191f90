import java.util.*;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.support.locks.*;

/** The locks of a LockRegistry. A subclass sets the registry in open. */
@SuppressWarnings("rawtypes") // the registries have a type parameter only since version 7
abstract class SpringLocks extends Adapter.StandardLock<Lock> {
    protected final List<String> can = new ArrayList<>(List.of("wait", "lease", "reentrant", "actors", "cancel", "block"));
    protected LockRegistry registry;

    void serve(String name, Class<?> registryClass) throws Exception {
        if (RenewableLockRegistry.class.isAssignableFrom(registryClass)) can.add("renew");
        Adapter.serve(this, name, Adapter.versionOf(registryClass), can.toArray(String[]::new));
    }

    protected Lock lock(String key) { return registry.obtain(key); }

    public Adapter.Grant renew(String key) throws Exception {
        try {
            ((RenewableLockRegistry) registry).renewLock(key);
        } catch (IllegalStateException | IllegalMonitorStateException e) {
            throw new Adapter.NoEffect(e.toString());
        }
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    public void release(String key) throws Exception {
        try {
            super.release(key);
        } catch (IllegalStateException | ConcurrentModificationException e) { // the thread does not own the lock, or the lease has ended
            throw new Adapter.NoEffect(e.toString());
        }
    }
}
