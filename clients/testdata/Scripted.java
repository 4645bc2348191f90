import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;

/** The scripted lock of TestAllKitsAnswerTheSameExamples. */
class Examples implements Adapter.Lock {
    String held;

    public static void main(String[] args) throws Exception { Adapter.serve(new Examples(), "examples", "1", "token", "lease", "check"); }

    public long productionTtlMillis() { return 30000; }

    public void open(List<String> urls, long ttlMillis) { held = String.join(" ", urls); }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        if (key.equals("busy")) throw new Adapter.NoEffect("busy");
        held = key;
        return new Adapter.Grant(waitMillis, Adapter.ttlMillis());
    }

    public boolean check(String key) { return key.equals(held); }

    public void release(String key) { throw new IllegalStateException(key); }
}

/** The scripted lock of TestLibrariesServeAllKinds. */
class Kinds implements Adapter.Lock {
    final CountDownLatch released = new CountDownLatch(1);

    public static void main(String[] args) throws Exception {
        Adapter.serve(new Kinds(), "kinds", "1", "wait", "token", "lost", "reentrant", "actors", "shared", "shutdown");
    }

    public void open(List<String> urls, long ttlMillis) {}

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        if (waitMillis > 0) released.await();
        String actor = Adapter.actor();
        if (key.equals("doomed")) new Thread(() -> Adapter.lost(key, actor)).start();
        return new Adapter.Grant(waitMillis > 0 ? 2 : 1, 0);
    }

    public Adapter.Grant acquireShared(String key, long waitMillis) { return new Adapter.Grant(3, 0); }

    public void release(String key) { released.countDown(); }

    public void close() { System.out.println("closed"); }
}

/** The lock of TestAStandardLockOfJavaStaysOnItsThread. */
class Standard extends Adapter.StandardLock<ReentrantLock> {
    final ReentrantLock only = new ReentrantLock();

    public static void main(String[] args) throws Exception { Adapter.serve(new Standard(), "standard", "1", "reentrant", "actors"); }

    public int permits() { return 1; }

    public void open(List<String> urls, long ttlMillis) {}

    protected ReentrantLock lock(String key) { return only; }
}
