import io.lettuce.core.RedisURI;
import java.net.URI;
import java.util.*;
import org.springframework.data.redis.connection.*;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Spring Data's connections to Redis, as Spring Boot creates them. */
final class Lettuce {
    /** Connects to Sentinels if there are any, to a cluster if there are several servers, and else to the one server. */
    static RedisConnectionFactory connect(List<String> urls) {
        List<String> sentinels = Adapter.urlsOf("redis-sentinel");
        LettuceConnectionFactory factory;
        if (!sentinels.isEmpty()) {
            factory = new LettuceConnectionFactory(new RedisSentinelConfiguration(Adapter.group(), new HashSet<>(hosts(sentinels))));
        } else if (urls.size() > 1) {
            factory = new LettuceConnectionFactory(new RedisClusterConfiguration(hosts(urls)));
        } else {
            factory = new LettuceConnectionFactory(standalone(URI.create(urls.get(0))));
        }
        factory.afterPropertiesSet();
        RedisConnection first = factory.getConnection(); // connecting must not use up the first lease
        first.ping();
        first.close();
        return factory;
    }

    private static RedisStandaloneConfiguration standalone(URI url) {
        var server = new RedisStandaloneConfiguration(url.getHost(), url.getPort());
        server.setDatabase(RedisURI.create(url).getDatabase());
        String userInfo = url.getUserInfo();
        if (userInfo != null) {
            int colon = userInfo.indexOf(':');
            if (colon > 0) server.setUsername(userInfo.substring(0, colon));
            server.setPassword(userInfo.substring(colon + 1));
        }
        return server;
    }

    private static List<String> hosts(List<String> urls) {
        return urls.stream().map(URI::create).map(url -> url.getHost() + ":" + url.getPort()).toList();
    }
}
