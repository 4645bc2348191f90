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

/** The scripted lock of interrupts_test.go. Its arguments are its capabilities. */
class Probe implements Adapter.Lock {
    final Thread main = Thread.currentThread();
    volatile boolean slowClose;

    public static void main(String[] args) throws Exception { Adapter.serve(new Probe(), "probe", "1", args); }

    public void open(List<String> urls, long ttlMillis) {}

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        if (key.equals("busy")) Thread.sleep(Long.MAX_VALUE);
        if (key.equals("swallows")) Thread.interrupted();
        if (key.equals("wraps") && Thread.interrupted()) throw new IllegalStateException(new InterruptedException());
        if (key.equals("watched")) outlive(Thread.currentThread(), key, Adapter.actor());
        slowClose |= key.equals("slow close");
        return new Adapter.Grant(Thread.currentThread().isInterrupted() ? 2 : Adapter.blocks() ? 3 : 1, 0);
    }

    public void release(String key) {}

    public void close() throws InterruptedException {
        if (slowClose) Thread.sleep(Long.MAX_VALUE);
    }

    // The thread is a daemon only if the holder's is one. Its notice says that the program's own threads have ended.
    void outlive(Thread holder, String key, String actor) {
        new Thread(() -> {
            try {
                holder.join();
                main.join();
                if (!Thread.currentThread().isDaemon()) Adapter.lost(key, actor);
                Thread.sleep(Long.MAX_VALUE);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }).start();
    }
}
