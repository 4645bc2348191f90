import java.util.List;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;

/** ShedLock on Redis, with its defaults. */
public class ShedLockRedis extends ShedLocks {
    public static void main(String[] args) throws Exception {
        Adapter.serve(new ShedLockRedis(), "shedlock-redis", VERSION, "lease", "renew", "actors");
    }

    public void open(List<String> urls, long ttlMillis) { provider = new RedisLockProvider(Lettuce.connect(urls)); }
}
