import java.io.*;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.util.*;

/**
 * A lock on one Redis server, without any library. It uses SET NX PX, and scripts that compare the value before they
 * renew or delete it.
 */
public class RedisLock implements Adapter.Lock {
    static final String IF_MINE = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call(%s) else return 0 end";

    static URI server;
    static Socket redis; // null until the next command connects
    static long ttl;
    static final Map<String, String> held = new HashMap<>();

    public void open(List<String> urls, long ttlMillis) throws IOException {
        server = URI.create(urls.get(0));
        ttl = ttlMillis;
        redis("PING");
    }

    public Adapter.Grant acquire(String key, long wait) throws Exception {
        String value = UUID.randomUUID().toString();
        long asked = System.nanoTime(), end = asked + wait * 1_000_000, tried;
        for (; ; Thread.sleep(10)) {
            tried = System.nanoTime();
            if ("OK".equals(redis("SET", key, value, "NX", "PX", "" + ttl))) break;
            if (System.nanoTime() >= end) throw new Adapter.NoEffect("lock is held by another");
        }
        if (System.nanoTime() - tried >= ttl * 1_000_000) throw new IOException("the lease was over when the answer came");
        held.put(key, value);
        return new Adapter.Grant(0, ttl + (tried - asked) / 1_000_000); // counts from the request
    }

    public Adapter.Grant renew(String key) throws Exception {
        ifMine(key, held.get(key), "'pexpire',KEYS[1]," + ttl);
        return new Adapter.Grant(0, ttl);
    }

    public void release(String key) throws Exception {
        ifMine(key, held.remove(key), "'del',KEYS[1]");
    }

    static void ifMine(String key, String value, String command) throws Exception {
        if (value == null || !"1".equals(redis("EVAL", String.format(IF_MINE, command), "1", key, value)))
            throw new Adapter.NoEffect("lock is not held");
    }

    /** Sends a command and returns the answer, null for nil. */
    static String redis(String... command) throws IOException {
        if (redis == null) {
            redis = new Socket(server.getHost(), server.getPort());
            redis.setSoTimeout(5000);
            redis.setTcpNoDelay(true);
        }
        try {
            return exchange(command);
        } catch (IOException e) {
            // A late answer must not be taken for that of the next command.
            Socket broken = redis;
            redis = null;
            broken.close();
            throw e;
        }
    }

    static String exchange(String... command) throws IOException {
        var out = new ByteArrayOutputStream();
        out.write(("*" + command.length + "\r\n").getBytes());
        for (String word : command) {
            byte[] b = word.getBytes(StandardCharsets.UTF_8);
            out.write(("$" + b.length + "\r\n").getBytes());
            out.write(b);
            out.write("\r\n".getBytes());
        }
        redis.getOutputStream().write(out.toByteArray());
        String head = line(redis.getInputStream());
        switch (head.charAt(0)) {
            case '-': throw new IOException(head);
            case '$': return head.equals("$-1") ? null : line(redis.getInputStream());
            default: return head.substring(1);
        }
    }

    static String line(InputStream in) throws IOException {
        var b = new ByteArrayOutputStream();
        for (int c; (c = in.read()) != '\n'; b.write(c)) if (c < 0) throw new EOFException();
        return b.toString(StandardCharsets.UTF_8).stripTrailing();
    }

    public static void main(String[] args) throws IOException {
        Adapter.serve(new RedisLock(), "java-redis", "1", "wait", "lease", "renew");
    }
}
