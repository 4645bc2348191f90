import java.lang.reflect.Field;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.config.Config;

/**
 * Redisson 4.8.0 loses a held lock if another thread releases its own lock at the wrong moment. RenewalTask.add finds the
 * watchdog running before its entry is visible, so the release finds no entry, and stops the watchdog. Reflection only
 * chooses that moment. All settings are the defaults, so the program takes 45 s.
 *
 * <p>usage: java -cp 'lib/*' RedissonStoppedWatchdog.java redis://127.0.0.1:6379
 */
public class RedissonStoppedWatchdog {
    public static void main(String[] args) throws Exception {
        var config = new Config();
        config.useSingleServer().setAddress(args[0]);
        var client = (Redisson) Redisson.create(config);
        var otherThread = Executors.newSingleThreadExecutor();
        RLock theirs = client.getLock("theirs");
        RLock mine = client.getLock("mine");
        otherThread.submit(() -> theirs.lock()).get();

        Object scheduler = client.getServiceManager().getRenewalScheduler();
        Object task = ((AtomicReference<?>) field(scheduler.getClass(), "reference").get(scheduler)).get();
        Field entries = field(task.getClass().getSuperclass(), "name2entry");
        var slowEntries = new ConcurrentHashMap<Object, Object>() {
            @Override
            public Object compute(Object name, BiFunction<Object, Object, ?> change) {
                return super.compute(name, (key, old) -> {
                    Object entry = change.apply(key, old);
                    if (key.equals("mine") && old == null) {
                        // The first call occupies the connection of this thread, so that the release gets another one.
                        theirs.isLockedAsync();
                        otherThread.execute(theirs::unlock);
                        pause(1000);
                    }
                    return entry;
                });
            }
        };
        slowEntries.putAll((ConcurrentHashMap<?, ?>) entries.get(task));
        entries.set(task, slowEntries);

        mine.lock();
        pause(config.getLockWatchdogTimeout() * 3 / 2);
        boolean stolen = Redisson.create(config).getLock("mine").tryLock();
        System.out.println(stolen ? "A second client got the held lock." : "The lock is still held.");
        System.exit(stolen ? 1 : 0);
    }

    static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    static void pause(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
