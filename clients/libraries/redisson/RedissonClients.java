import java.net.URI;
import java.util.List;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.*;

/** Redisson's settings: the defaults, apart from the lease. */
final class RedissonClients {
    static final String VERSION = Adapter.versionOf(Redisson.class);

    /** Connects to Sentinels if there are any, to a cluster if there are several servers, and else to the one server. */
    static RedissonClient connect(List<String> urls, long ttlMillis) {
        var config = new Config();
        config.setLockWatchdogTimeout(ttlMillis);
        List<String> sentinels = Adapter.urlsOf("redis-sentinel");
        if (!sentinels.isEmpty()) {
            config.useSentinelServers().setMasterName(Adapter.group()).addSentinelAddress(addresses(sentinels));
        } else if (urls.size() > 1) {
            config.useClusterServers().addNodeAddress(addresses(urls));
        } else {
            String database = URI.create(urls.get(0)).getPath().replace("/", "");
            config.useSingleServer().setAddress(addresses(urls)[0]).setDatabase(database.isEmpty() ? 0 : Integer.parseInt(database));
        }
        return Redisson.create(config);
    }

    private static String[] addresses(List<String> urls) {
        return urls.stream().map(URI::create).map(url -> url.getScheme() + "://" + url.getRawAuthority()).toArray(String[]::new);
    }
}
