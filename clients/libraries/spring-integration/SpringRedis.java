import java.util.List;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * Spring Integration's locks on Redis. With the argument pub-sub, waiters listen for a release. With renewal, a scheduler
 * renews the leases. Older versions lack these options, so the adapter sets them by reflection.
 */
public class SpringRedis extends SpringLocks {
    private static List<String> options;

    public static void main(String[] args) throws Exception {
        options = List.of(args);
        var locks = new SpringRedis();
        locks.can.add("confirms");
        if (options.contains("renewal")) locks.can.add("keepalive");
        locks.serve("spring-integration-redis", RedisLockRegistry.class);
    }

    public void open(List<String> urls, long ttlMillis) throws Exception {
        registry = new RedisLockRegistry(Lettuce.connect(urls), "locks", ttlMillis);
        if (options.contains("pub-sub")) {
            Class<?> type = Class.forName(RedisLockRegistry.class.getName() + "$RedisLockType");
            set("setRedisLockType", type, type.getField("PUB_SUB_LOCK").get(null));
        }
        if (options.contains("renewal")) {
            var scheduler = new ThreadPoolTaskScheduler();
            scheduler.initialize();
            set("setRenewalTaskScheduler", TaskScheduler.class, scheduler);
        }
    }

    private void set(String setter, Class<?> type, Object value) throws ReflectiveOperationException {
        RedisLockRegistry.class.getMethod(setter, type).invoke(registry, value);
    }
}
