import java.io.*;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.*;

/**
 * lockcheck's client protocol for lock libraries in Java. Copy this file next to your lock; it needs nothing but a JDK,
 * version 17 or later. See https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.
 */
public final class Adapter {
    /** The operation certainly had no effect. After any other exception, nobody knows. */
    @SuppressWarnings("serial")
    public static class NoEffect extends Exception {
        public NoEffect(String why) { super(why); }
    }

    /**
     * A fencing token, the lease, and the time after which the client stops acting as the holder. Times count from
     * the call. 0 means that the lock has none.
     */
    public record Grant(long token, long leaseMillis, long validMillis) {
        public Grant(long token, long leaseMillis) { this(token, leaseMillis, 0); }
    }

    /**
     * One client of a lock. One thread calls its methods or, with the capability "actors", one thread for each actor.
     * With the capability "cancel", that thread may be interrupted before or during a call. Let InterruptedException pass.
     */
    public interface Lock {
        /** Connects to the servers. ttlMillis is the lease to request. */
        void open(List<String> urls, long ttlMillis) throws Exception;

        /** Takes the lock within waitMillis; 0: tries once. With the capability "block", it also asks Adapter.blocks(). */
        Grant acquire(String key, long waitMillis) throws Exception;

        /** Takes the lock as a reader. It needs the capability "shared". */
        default Grant acquireShared(String key, long waitMillis) throws Exception { throw new NoEffect("cannot share"); }

        void release(String key) throws Exception;

        /** Extends the lease. It needs the capability "renew". */
        default Grant renew(String key) throws Exception { throw new NoEffect("cannot renew"); }

        /** Says whether the library believes that it holds the lock. It needs the capability "check". */
        default boolean check(String key) throws Exception { throw new NoEffect("cannot check"); }

        /** Shuts the library down. With the capability "shutdown", that must release all locks. */
        default void close() throws Exception {}

        /** More than 0 makes the lock a semaphore with that many permits. */
        default int permits() { return 0; }

        /** The lease that the lock has in production, in milliseconds. 0 states none. */
        default long productionTtlMillis() { return 0; }
    }

    /** The base for a library that implements java.util.concurrent.locks.Lock. A subclass adds open and lock. */
    public abstract static class StandardLock<L extends java.util.concurrent.locks.Lock> implements Lock {
        protected final Held<L> held = new Held<>();

        /** Returns the library's lock for a key. */
        protected abstract L lock(String key) throws Exception;

        public Grant acquire(String key, long waitMillis) throws Exception { return take(key, lock(key), waitMillis); }

        /** Takes a lock, and keeps it for the release. acquireShared can pass a read lock. */
        protected final Grant take(String key, L lock, long waitMillis) throws Exception {
            if (!await(lock, waitMillis)) throw new NoEffect("held by another");
            held.put(key, lock);
            return new Grant(0, can("lease") ? ttlMillis() : 0);
        }

        /** Waits for a lock as the request says, and returns whether it was granted. */
        protected boolean await(L lock, long waitMillis) throws InterruptedException {
            if (!blocks()) return waitMillis == 0 ? lock.tryLock() : lock.tryLock(waitMillis, TimeUnit.MILLISECONDS);
            if (can("cancel")) lock.lockInterruptibly();
            else lock.lock();
            return true;
        }

        public void release(String key) throws Exception {
            L lock = held.has(key) ? held.remove(key) : lock(key); // the library must refuse a release too many
            try {
                lock.unlock();
            } catch (IllegalMonitorStateException e) {
                throw new NoEffect(e.toString());
            }
        }
    }

    /** The library's objects for the locks of the calling actor, by key. With "reentrant", it keeps one for each acquire. */
    public static final class Held<T> {
        // A ThreadLocal would let the objects go when their thread ends.
        private final Map<Thread, Map<String, Deque<T>>> all = new ConcurrentHashMap<>();
        private final ThreadLocal<Map.Entry<String, T>> released = new ThreadLocal<>();

        private Map<String, Deque<T>> mine() { return all.computeIfAbsent(Thread.currentThread(), t -> new HashMap<>()); }

        public void put(String key, T handle) {
            Deque<T> handles = mine().computeIfAbsent(key, k -> new ArrayDeque<>());
            if (!can("reentrant")) handles.clear();
            handles.push(handle);
        }

        public boolean has(String key) { return mine().containsKey(key); }

        /** Returns the newest object. */
        public T get(String key) throws NoEffect {
            if (!has(key)) throw new NoEffect("never acquired");
            return mine().get(key).peek();
        }

        /** Returns the newest object, and forgets it. */
        public T remove(String key) throws NoEffect {
            T handle = get(key);
            Deque<T> handles = mine().get(key);
            handles.pop();
            if (handles.isEmpty()) mine().remove(key);
            return handle;
        }

        /** Whether release has an object for the key. */
        public boolean hasUsed(String key) { return has(key) || released.get() != null && released.get().getKey().equals(key); }

        /** Like remove, but it keeps the actor's last object, so that a second release reaches the library too. */
        public T release(String key) throws NoEffect {
            if (!hasUsed(key)) throw new NoEffect("never acquired");
            if (has(key)) released.set(Map.entry(key, remove(key)));
            return released.get().getValue();
        }
    }

    /** The library's objects for the keys that were used last. All actors share them, as threads share a field. */
    public static final class Recent<T> {
        private static final int KEPT = 16; // more would look like a leak of the library
        private final Map<String, T> objects = new LinkedHashMap<>(KEPT, 0.75f, true);

        /** Returns the object for a key, and creates it if there is none. */
        public synchronized T get(String key, java.util.function.Function<String, T> create) {
            T object = objects.computeIfAbsent(key, create);
            if (objects.size() > KEPT) objects.remove(objects.keySet().iterator().next());
            return object;
        }
    }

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

    /** The lease to request, as Lock.open got it. */
    public static long ttlMillis() { return number(opening, "ttl_ms"); }

    /** A name that no other running client has. Give it to a library that knows owners by their host's name. */
    public static String process() { return text(opening, "process"); }

    /** The actor whose request this thread serves, or "" without "actors". */
    public static String actor() { return actor.get(); }

    /** Whether the acquire that this thread serves must wait without a limit. It needs the capability "block". */
    public static boolean blocks() { return blocks.get(); }

    /**
     * Says that the library has told an actor of the loss of its lock. Call it once for each grant, from any thread,
     * with what actor() returned during the acquire. It needs the capability "lost".
     */
    public static void lost(String key, String actor) {
        out.println("{\"f\":\"lost\",\"key\":" + quote(key) + (actor.isEmpty() ? "" : ",\"actor\":" + quote(actor)) + "}");
    }

    /** The same for the actor of this thread or, from a thread of the library, for all that hold the key. */
    public static void lost(String key) {
        if (!actor().isEmpty() || !can("actors")) {
            lost(key, actor());
            return;
        }
        for (Holder holder : untold) {
            if (holder.key().equals(key) && untold.remove(holder)) lost(key, holder.actor());
        }
    }

    /** Calls attempt until it returns true, for locks that cannot wait. The lease then counts from the last attempt. */
    public static void poll(Callable<Boolean> attempt, long waitMillis) throws Exception {
        long end = now() + waitMillis;
        while (true) {
            tried.set(now());
            if (attempt.call()) return;
            if (now() >= end) throw new NoEffect("still held by another");
            Thread.sleep(10);
        }
    }

    /** The version in the name of the jar that has a class, or "unknown". */
    public static String versionOf(Class<?> type) {
        Matcher m = Pattern.compile("-(\\d[^/]*)\\.jar").matcher("" + type.getProtectionDomain().getCodeSource());
        return m.find() ? m.group(1) : "unknown";
    }

    /**
     * Answers the requests on standard input. The page on the protocol explains the capabilities. It returns if the
     * program is asked to end as an application does, so call it last in main.
     */
    public static void serve(Lock lock, String name, String version, String... capabilities) throws IOException {
        declared.addAll(List.of(capabilities));
        System.setOut(System.err); // a print by mistake must not be taken for an answer
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
            out.println("{\"f\":\"crashed\"" + thrown(e) + "}");
            e.printStackTrace();
        });
        var adapter = new Adapter(lock, name, version);
        startDaemon(adapter::read);
        adapter.work();
    }

    private record Holder(String actor, String key) {}

    /** An open request. A cancel interrupts its thread only between begin and finish, so it reaches no other request. */
    private static final class Call {
        final String request;
        private Thread thread;
        private boolean cancelled;

        Call(String request) { this.request = request; }

        synchronized void begin() {
            thread = Thread.currentThread();
            if (cancelled) thread.interrupt();
        }

        synchronized void cancel() {
            cancelled = can("cancel");
            if (cancelled && thread != null) thread.interrupt();
        }

        /** Returns whether the thread was interrupted, and no longer is. */
        synchronized boolean finish() {
            thread = null;
            boolean pending = Thread.interrupted();
            return cancelled && !pending;
        }
    }

    private static final Call END_OF_INPUT = new Call("");

    private static final PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
    private static final Set<String> declared = new CopyOnWriteArraySet<>();
    private static final Set<Holder> untold = ConcurrentHashMap.newKeySet(); // holders that have had no loss notice
    private static final ThreadLocal<String> actor = ThreadLocal.withInitial(() -> "");
    private static final ThreadLocal<Boolean> blocks = ThreadLocal.withInitial(() -> false);
    private static final ThreadLocal<Long> tried = new ThreadLocal<>(); // when the last attempt of an acquire began
    private static volatile String opening = ""; // the request "open"

    private final Lock lock;
    private final String name, version;
    private final Held<Long> tokens = new Held<>();
    private final BlockingQueue<Call> unserved = new LinkedBlockingQueue<>();
    private final Map<Long, Call> unanswered = new ConcurrentHashMap<>(); // by id
    private final Map<String, ExecutorService> threads = new HashMap<>(); // by actor
    private final Map<String, CompletableFuture<Void>> lastRequests = new HashMap<>(); // by actor

    private Adapter(Lock lock, String name, String version) {
        this.lock = lock;
        this.name = name;
        this.version = version;
    }

    private static boolean can(String capability) { return declared.contains(capability); }

    private static long now() { return System.nanoTime() / 1_000_000; }

    private static void startDaemon(Runnable task) {
        var thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
    }

    // read has a thread of its own, so that a cancel arrives during a call.
    private void read() {
        try (var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String q = in.readLine(); q != null; q = in.readLine()) receive(q);
        } catch (IOException e) {
            e.printStackTrace();
        }
        boolean mayWaitForEver = unanswered.values().stream().anyMatch(call -> flag(call.request, "block"));
        if (mayWaitForEver) System.exit(0);
        unserved.add(END_OF_INPUT);
    }

    private void receive(String q) {
        long id = number(q, "id");
        if (text(q, "f").equals("cancel")) {
            Call open = unanswered.get(id);
            if (open != null) open.cancel();
            return;
        }
        var call = new Call(q);
        if (flag(q, "cancelled")) call.cancel();
        unanswered.put(id, call);
        unserved.add(call);
    }

    // work serves requests until the program ends.
    private void work() {
        for (Call call = next(); call != END_OF_INPUT; call = next()) {
            dispatch(call);
            String f = text(call.request, "f");
            if (f.equals("close")) break;
            if (f.equals("end")) {
                threads.values().forEach(ExecutorService::shutdown);
                threads.clear();
                startDaemon(this::work); // if the library keeps the process alive, close must still end it
                return;
            }
        }
        System.exit(0); // threads of a library must not keep the client alive
    }

    private Call next() {
        while (true) {
            try {
                return unserved.take();
            } catch (InterruptedException e) {
                continue; // a library has interrupted its holder, which makes no call now
            }
        }
    }

    // dispatch keeps each actor on one thread, because many libraries know an owner by its thread.
    private void dispatch(Call call) {
        String who = text(call.request, "actor");
        if (who.isEmpty()) {
            lastRequests.values().forEach(CompletableFuture::join); // close comes after the open requests
            answer(call);
            return;
        }
        Executor thread = threads.computeIfAbsent(who, w -> Executors.newSingleThreadExecutor());
        lastRequests.put(who, CompletableFuture.runAsync(() -> answer(call), thread));
    }

    private void answer(Call call) {
        String q = call.request;
        actor.set(text(q, "actor"));
        blocks.set(can("block") && flag(q, "block"));
        String answer;
        boolean threwInterrupt = false;
        call.begin();
        try {
            answer = "\"type\":\"ok\"" + perform(text(q, "f"), q);
        } catch (ConnectException e) {
            answer = "\"type\":\"fail\",\"sent\":false,\"error\":" + quote("" + e.getMessage());
        } catch (NoEffect e) {
            answer = "\"type\":\"fail\",\"error\":" + quote("" + e.getMessage());
        } catch (Exception e) {
            answer = "\"type\":\"info\"" + thrown(e);
            threwInterrupt = e instanceof InterruptedException || e.getClass() == InterruptedIOException.class;
        } catch (Error e) { // it would end only this thread, and leave the request open
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
            return;
        }
        boolean usedInterrupt = call.finish();
        if (usedInterrupt && !threwInterrupt) answer += ",\"swallowed\":true";
        long id = number(q, "id");
        unanswered.remove(id);
        out.println("{\"id\":" + id + "," + answer + "}");
    }

    // perform returns the further fields of the answer, each after a comma.
    private String perform(String f, String q) throws Exception {
        String key = text(q, "key"), url = text(q, "url");
        switch (f) {
            case "open":
                opening = q;
                lock.open(texts(q, "url"), ttlMillis());
                return hello();
            case "acquire": return fields(acquire(key, text(q, "mode").equals("shared"), number(q, "wait_ms")));
            case "renew": return fields(lock.renew(key));
            case "check": return ",\"value\":" + lock.check(key);
            case "release":
                if (tokens.has(key)) tokens.remove(key);
                if (!tokens.has(key)) untold.remove(new Holder(actor(), key));
                lock.release(key);
                return "";
            case "write":
                long token = token(key);
                ask("POST", token == 0 ? url : url + "&token=" + token);
                return field("token", token);
            case "read": return ",\"value\":" + quote(ask("GET", url));
            case "measure": return ",\"value\":" + measure();
            case "end": return "";
            case "close":
                lock.close();
                return "";
            default: throw new NoEffect("cannot " + f);
        }
    }

    private String hello() {
        if (lock.permits() > 0) declared.add("semaphore");
        var can = new StringJoiner(",", "[", "]");
        for (String capability : declared) can.add(quote(capability));
        return ",\"protocol\":1,\"name\":" + quote(name) + ",\"version\":" + quote(version)
            + ",\"measures\":true,\"ends\":true,\"capabilities\":" + can
            + field("permits", lock.permits()) + field("production_ttl_ms", lock.productionTtlMillis());
    }

    private Grant acquire(String key, boolean shared, long waitMillis) throws Exception {
        long asked = now();
        tried.set(asked);
        Grant grant = shared ? lock.acquireShared(key, waitMillis) : lock.acquire(key, waitMillis);
        boolean keepsToken = grant.token() == 0 && can("reentrant");
        tokens.put(key, keepsToken ? token(key) : grant.token());
        untold.add(new Holder(actor(), key));
        long lease = grant.leaseMillis() == 0 ? 0 : grant.leaseMillis() + tried.get() - asked;
        return new Grant(grant.token(), lease, grant.validMillis());
    }

    // thrown returns the fields that describe an exception, with its innermost place outside the JDK.
    private static String thrown(Throwable e) {
        boolean wraps = e instanceof ExecutionException || e instanceof CompletionException;
        Throwable cause = wraps && e.getCause() != null ? e.getCause() : e;
        String at = "";
        for (StackTraceElement frame : cause.getStackTrace()) {
            if (at.isEmpty() && frame.getModuleName() == null) at = frame.toString();
        }
        return ",\"error\":" + quote("" + e) + ",\"thrown\":{\"type\":" + quote(cause.getClass().getName()) + ",\"at\":" + quote(at) + "}";
    }

    private static String measure() {
        System.gc();
        long memory = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
        return "{\"threads\":" + Thread.getAllStackTraces().size() + ",\"memory\":" + memory + "}";
    }

    private long token(String key) throws NoEffect { return tokens.has(key) ? tokens.get(key) : 0; }

    private static String fields(Grant g) {
        return field("token", g.token()) + field("lease_ms", g.leaseMillis()) + field("valid_ms", g.validMillis());
    }

    private static String field(String name, long value) { return value == 0 ? "" : ",\"" + name + "\":" + value; }

    // ask uses a plain socket, because the first request of HttpClient can take as long as a lease.
    private static String ask(String method, String url) throws Exception {
        var uri = URI.create(url);
        try (var web = new Socket(uri.getHost(), uri.getPort())) {
            web.setSoTimeout(5000);
            web.getOutputStream().write(String.join(" ", method, url, "HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8));
            String[] answer = new String(web.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\r\n\r\n", 2);
            if (answer.length < 2) throw new EOFException("the resource did not answer");
            String status = answer[0].split(" ")[1], body = answer[1];
            Matcher length = pattern("(?i)content-length: *(\\d+)").matcher(answer[0]);
            boolean cutShort = length.find() && body.getBytes(StandardCharsets.UTF_8).length < Long.parseLong(length.group(1));
            if (cutShort) throw new EOFException("the resource's answer is incomplete");
            if (status.equals("409")) throw new NoEffect(body);
            if (!status.equals("200")) throw new IOException("status " + status + ": " + body);
            return body;
        }
    }

    // Java has no JSON parser. Searching for the quoted name finds a field, since quotes inside strings are escaped.

    private static final Map<String, Pattern> patterns = new ConcurrentHashMap<>();

    private static Pattern pattern(String source) { return patterns.computeIfAbsent(source, Pattern::compile); }

    private static String text(String json, String name) {
        List<String> all = texts(json, name);
        return all.isEmpty() ? "" : all.get(0);
    }

    private static List<String> texts(String json, String name) {
        var all = new ArrayList<String>();
        Matcher m = pattern("\"" + name + "\":\"((?:[^\"\\\\]++|\\\\.)*+)\"").matcher(json);
        while (m.find()) all.add(unescape(m.group(1)));
        return all;
    }

    private static String unescape(String s) {
        return pattern("\\\\(u(....)|.)").matcher(s).replaceAll(e -> Matcher.quoteReplacement(
            e.group(2) != null ? "" + (char) Integer.parseInt(e.group(2), 16)
                : switch (e.group(1)) { case "n" -> "\n"; case "t" -> "\t"; case "r" -> "\r"; default -> e.group(1); }));
    }

    private static boolean flag(String json, String name) { return json.contains("\"" + name + "\":true"); }

    private static long number(String json, String name) {
        Matcher m = pattern("\"" + name + "\":(-?\\d+)").matcher(json);
        return m.find() ? Long.parseLong(m.group(1)) : 0;
    }

    private static String quote(String s) {
        var b = new StringBuilder("\"");
        for (char c : s.toCharArray())
            b.append(c == '"' || c == '\\' ? "\\" + c : c < ' ' ? String.format("\\u%04x", (int) c) : "" + c);
        return b.append('"').toString();
    }
}
