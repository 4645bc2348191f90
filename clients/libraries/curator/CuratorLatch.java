import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.curator.framework.recipes.leader.*;

/**
 * Curator's election, whose leader holds the lock. A latch that has lost its lead stays in the election until
 * the release, but its client does not work again before the next acquire.
 */
public class CuratorLatch extends CuratorSession {
    private record Candidate(LeaderLatch latch, AtomicBoolean deposed) {}

    private final Adapter.Held<Candidate> held = new Adapter.Held<>();

    public static void main(String[] args) throws Exception {
        Adapter.serve(new CuratorLatch(), "curator-leader-latch", VERSION,
            "wait", "lease", "keepalive", "durable", "check", "lost", "actors", "cancel", "block");
    }

    public Adapter.Grant acquire(String key, long waitMillis) throws Exception {
        if (held.has(key)) release(key);
        var latch = new LeaderLatch(curator, path(key), java.util.UUID.randomUUID().toString());
        latch.start();
        try {
            if (Adapter.blocks()) latch.await();
            else awaitLead(latch, waitMillis);
        } catch (Exception e) {
            latch.close();
            throw e;
        }
        String actor = Adapter.actor();
        var deposed = new AtomicBoolean();
        var listener = new LeaderLatchListener() {
            public void isLeader() {}

            public void notLeader() {
                if (!deposed.getAndSet(true)) Adapter.lost(key, actor);
            }
        };
        latch.addListener(listener);
        if (!latch.hasLeadership()) listener.notLeader();
        held.put(key, new Candidate(latch, deposed));
        return new Adapter.Grant(0, Adapter.ttlMillis());
    }

    public boolean check(String key) throws Exception {
        return held.has(key) && !held.get(key).deposed().get() && held.get(key).latch().hasLeadership();
    }

    public void release(String key) throws Exception {
        try {
            held.release(key).latch().close();
        } catch (IllegalStateException e) { // it is closed already
            throw new Adapter.NoEffect(e.toString());
        }
    }

    // A latch cannot try once. So a try goes on until the latch leads, or another one is seen to lead.
    private static void awaitLead(LeaderLatch latch, long waitMillis) throws Exception {
        while (!latch.await(Math.max(waitMillis, 50), TimeUnit.MILLISECONDS)) {
            if (waitMillis > 0 || anotherLeads(latch)) throw new Adapter.NoEffect("not the leader");
        }
    }

    private static boolean anotherLeads(LeaderLatch latch) throws Exception {
        Participant leader = latch.getLeader();
        return leader.isLeader() && !leader.getId().equals(latch.getId());
    }
}
