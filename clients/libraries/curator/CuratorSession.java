import java.net.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.curator.RetryPolicy;
import org.apache.curator.framework.*;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** Curator's client with the manual's retry policy. As the manual advises, holders stop when the connection is suspended or lost. */
abstract class CuratorSession implements Adapter.Lock {
    static final String VERSION = Adapter.versionOf(CuratorFramework.class);

    private record Holder(String key, String actor) {}

    private final Set<Holder> holders = new HashSet<>();
    private boolean connected = true;
    protected RetryPolicy retryPolicy = new ExponentialBackoffRetry(1000, 3);
    protected CuratorFramework curator;

    public void open(List<String> urls, long ttlMillis) throws Exception {
        List<String> hosts = urls.stream().map(url -> URI.create(url).getAuthority()).toList();
        curator = CuratorFrameworkFactory.builder()
            .connectString(String.join(",", hosts))
            .sessionTimeoutMs((int) ttlMillis)
            .retryPolicy(retryPolicy)
            .build();
        curator.getConnectionStateListenable().addListener((client, state) -> changed(state.isConnected()));
        curator.start();
        curator.blockUntilConnected();
    }

    public void close() { curator.close(); }

    static String path(String key) { return "/" + URLEncoder.encode(key, StandardCharsets.UTF_8); }

    /** Tells the calling actor of a loss from now on, and returns its grant. */
    protected synchronized Adapter.Grant granted(String key) {
        holders.add(new Holder(key, Adapter.actor()));
        changed(connected); // the listener may have run just before
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    protected synchronized void released(String key) { holders.remove(new Holder(key, Adapter.actor())); }

    private synchronized void changed(boolean nowConnected) {
        connected = nowConnected;
        if (connected) return;
        holders.forEach(holder -> Adapter.lost(holder.key(), holder.actor()));
        holders.clear();
    }
}
