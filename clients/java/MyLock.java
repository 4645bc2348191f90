import java.io.IOException;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.regex.*;

/** A correct lock on etcd, for `lockcheck run`. Replace open, acquire and release with calls of your own lock. */
public class MyLock implements Adapter.Lock {
    private String url;
    private long seconds;
    private final Adapter.Held<Long> tokens = new Adapter.Held<>(); // by thread and key: keep your library's lock objects here

    public static void main(String[] args) throws IOException {
        // The last arguments say what the lock can do. Remove "token" if yours has no fencing token.
        // Add "keepalive" if it renews its lease by itself, and "cancel" if an interrupt ends its calls.
        // "actors" lets several threads call this object, and "confirms" says that release notices a lost lock.
        // Adapter.java names the others.
        Adapter.serve(new MyLock(), "my-lock", "1", "lease", "token", "actors", "confirms");
    }

    /** Connects to the servers of "backend" in lockcheck.yaml. ttlMillis is the lease to request. */
    public void open(List<String> urls, long ttlMillis) throws IOException {
        url = urls.get(0);
        seconds = (ttlMillis + 999) / 1000;
        etcd("maintenance/status", "{}"); // the first request loads classes, which must not use up a lease
    }

    /**
     * Tries once. If your library can wait, declare "wait" and pass it waitMillis.
     * NoEffect means "certainly not granted"; after any other exception, nobody knows.
     */
    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        long asked = System.nanoTime();
        long lease = number(etcd("lease/grant", "{'TTL':" + seconds + "}"), "ID");
        String answer = transaction(created(key, 0), "{'request_put':{'key':" + encode(key) + ",'lease':'" + lease + "'}}");
        if (!answer.contains("\"succeeded\"")) throw new Adapter.NoEffect("held by another");
        if (System.nanoTime() - asked >= seconds * 1_000_000_000) throw new IOException("the lease was over when the answer came");
        tokens.put(key, number(answer, "revision"));
        return new Adapter.Grant(tokens.get(key), seconds * 1000);
    }

    /** NoEffect means "certainly not held". */
    public void release(String key) throws Exception {
        long token = tokens.release(key); // a second release gets the same token, and so reaches the library
        String mine = created(key, token); // with mine = "", this deletes anybody's lock
        String answer = transaction(mine, "{'request_delete_range':{'key':" + encode(key) + "}}");
        if (!answer.contains("\"succeeded\"")) throw new Adapter.NoEffect("the lease has ended");
    }

    // The rest stands in for a library. Its JSON has ' in place of ".

    /** Returns the condition that key was created at revision. 0 means that it does not exist. */
    private static String created(String key, long revision) {
        return "{'key':" + encode(key) + ",'target':'CREATE','create_revision':" + revision + "}";
    }

    private static String encode(String key) {
        return "'" + Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8)) + "'";
    }

    private static long number(String json, String name) throws IOException {
        Matcher m = Pattern.compile("\"" + name + "\": *\"(\\d+)\"").matcher(json);
        if (!m.find()) throw new IOException("no " + name + " in " + json);
        return Long.parseLong(m.group(1));
    }

    /** The answer has the field succeeded only if the condition held. */
    private String transaction(String condition, String operation) throws IOException {
        return etcd("kv/txn", "{'compare':[" + condition + "],'success':[" + operation + "]}");
    }

    private String etcd(String call, String request) throws IOException {
        var http = (HttpURLConnection) URI.create(url + "/v3/" + call).toURL().openConnection(java.net.Proxy.NO_PROXY);
        byte[] body = request.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
        http.setReadTimeout(5000);
        http.setDoOutput(true);
        http.setFixedLengthStreamingMode(body.length); // otherwise Java repeats the request if the connection breaks
        http.getOutputStream().write(body);
        try (var answer = http.getInputStream()) {
            return new String(answer.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
