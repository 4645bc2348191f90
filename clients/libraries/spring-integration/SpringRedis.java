import java.util.List;
import org.springframework.integration.redis.util.RedisLockRegistry;

/** Spring Integration's locks on Redis. */
public class SpringRedis extends SpringLocks {
    public static void main(String[] args) throws Exception {
        new SpringRedis().serve("spring-integration-redis", RedisLockRegistry.class);
    }

    public void open(List<String> urls, long ttlMillis) { registry = new RedisLockRegistry(Lettuce.connect(urls), "locks", ttlMillis); }
}
