import java.io.*;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.regex.*;

/**
 * lockcheck's client protocol for lock libraries in Java. Copy this file next to your lock; it needs nothing but a JDK,
 * version 17 or later. See https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.
 */
public final class Adapter {
    /** The operation certainly had no effect. After any other exception, nobody knows. */
    public static class NoEffect extends Exception {
        public NoEffect(String why) { super(why); }
    }

    /** A fencing token, and the lease in milliseconds, counted from the call. 0 means that the lock has none. */
    public record Grant(long token, long leaseMillis) {}

    /** One client of a lock. One thread calls its methods. */
    public interface Lock {
        /** Connects to the servers. ttlMillis is the lease to request. */
        void open(List<String> urls, long ttlMillis) throws Exception;

        /** Takes the lock within waitMillis; 0: tries once. */
        Grant acquire(String key, long waitMillis) throws Exception;

        void release(String key) throws Exception;

        /** Extends the lease. It needs the capability "renew". */
        default Grant renew(String key) throws Exception { throw new NoEffect("cannot renew"); }

        /** The lease that the lock has in production, in milliseconds. 0 states none. */
        default long productionTtlMillis() { return 0; }
    }

    private static volatile String opening = ""; // the request "open"

    /** The name under which Sentinels know the primary, or "". Lock.open may call it. */
    public static String group() { return text(opening, "group"); }

    /** The URLs of the servers with some software, such as "redis-sentinel". Lock.open may call it. */
    public static List<String> urlsOf(String software) {
        List<String> urls = texts(opening, "url"), kinds = texts(opening, "software");
        var chosen = new ArrayList<String>();
        for (int i = 0; i < kinds.size(); i++) {
            if (kinds.get(i).equals(software)) chosen.add(urls.get(i));
        }
        return chosen;
    }

    private final Lock lock;
    private final String hello;
    private final Map<String, Long> tokens = new HashMap<>();

    private Adapter(Lock lock, String hello) {
        this.lock = lock;
        this.hello = hello;
    }

    /** Answers the requests on standard input. Capabilities are any of wait, token, lease, renew, keepalive and durable. */
    public static void serve(Lock lock, String name, String version, String... capabilities) throws IOException {
        var can = new StringJoiner(",", "[", "]");
        for (String capability : capabilities) can.add(quote(capability));
        var adapter = new Adapter(lock, ",\"protocol\":1,\"name\":" + quote(name) + ",\"version\":" + quote(version) + ",\"capabilities\":" + can);
        var out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
        System.setOut(System.err); // a print by mistake must not be taken for an answer
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String q; (q = in.readLine()) != null; ) {
            String f = text(q, "f"), answer;
            try {
                answer = "\"type\":\"ok\"" + adapter.perform(f, q);
            } catch (NoEffect | ConnectException e) {
                answer = "\"type\":\"fail\",\"error\":" + quote("" + e.getMessage());
            } catch (Exception e) {
                answer = "\"type\":\"info\",\"error\":" + quote("" + e);
            }
            out.println("{\"id\":" + number(q, "id") + "," + answer + "}");
            if (f.equals("close")) break;
        }
        System.exit(0); // threads of a library must not keep the client alive
    }

    // perform returns the further fields of the answer, each after a comma.
    private String perform(String f, String q) throws Exception {
        String key = text(q, "key"), url = text(q, "url");
        switch (f) {
            case "open":
                opening = q;
                lock.open(texts(q, "url"), number(q, "ttl_ms"));
                long production = lock.productionTtlMillis();
                return production == 0 ? hello : hello + ",\"production_ttl_ms\":" + production;
            case "acquire":
                Grant grant = lock.acquire(key, number(q, "wait_ms"));
                tokens.put(key, grant.token());
                return fields(grant);
            case "renew": return fields(lock.renew(key));
            case "release":
                tokens.remove(key);
                lock.release(key);
                return "";
            case "write":
                long token = tokens.getOrDefault(key, 0L);
                ask("POST", token == 0 ? url : url + "&token=" + token);
                return fields(new Grant(token, 0));
            case "read": return ",\"value\":" + quote(ask("GET", url));
            case "close": return "";
            default: throw new NoEffect("cannot " + f);
        }
    }

    private static String fields(Grant g) {
        return (g.token() == 0 ? "" : ",\"token\":" + g.token()) + (g.leaseMillis() == 0 ? "" : ",\"lease_ms\":" + g.leaseMillis());
    }

    // ask uses a plain socket, because the first request of HttpClient can take as long as a lease.
    private static String ask(String method, String url) throws Exception {
        var uri = URI.create(url);
        try (var web = new Socket(uri.getHost(), uri.getPort())) {
            web.setSoTimeout(5000);
            web.getOutputStream().write(String.join(" ", method, url, "HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            String[] answer = new String(web.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\r\n\r\n", 2);
            if (answer.length < 2) throw new EOFException("the resource did not answer");
            String status = answer[0].split(" ")[1], body = answer[1];
            if (status.equals("409")) throw new NoEffect(body);
            if (!status.equals("200")) throw new IOException("status " + status + ": " + body);
            return body;
        }
    }

    // Java has no JSON parser. Searching for the quoted name finds a field, since quotes inside strings are escaped.

    private static String text(String json, String name) {
        List<String> all = texts(json, name);
        return all.isEmpty() ? "" : all.get(0);
    }

    private static List<String> texts(String json, String name) {
        var all = new ArrayList<String>();
        Matcher m = Pattern.compile("\"" + name + "\":\"((?:[^\"\\\\]|\\\\.)*)\"").matcher(json);
        while (m.find()) all.add(unescape(m.group(1)));
        return all;
    }

    private static String unescape(String s) {
        return Pattern.compile("\\\\(u(....)|.)").matcher(s).replaceAll(e -> Matcher.quoteReplacement(
            e.group(2) != null ? "" + (char) Integer.parseInt(e.group(2), 16)
                : switch (e.group(1)) { case "n" -> "\n"; case "t" -> "\t"; case "r" -> "\r"; default -> e.group(1); }));
    }

    private static long number(String json, String name) {
        Matcher m = Pattern.compile("\"" + name + "\":(-?\\d+)").matcher(json);
        return m.find() ? Long.parseLong(m.group(1)) : 0;
    }

    private static String quote(String s) {
        var b = new StringBuilder("\"");
        for (char c : s.toCharArray())
            b.append(c == '"' || c == '\\' ? "\\" + c : c < ' ' ? String.format("\\u%04x", (int) c) : "" + c);
        return b.append('"').toString();
    }
}
