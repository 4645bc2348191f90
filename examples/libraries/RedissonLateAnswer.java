import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicReference;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.config.Config;

/**
 * Redisson 4.8.0 loses a held lock if its holder unlocks and locks again while a renewal is on its way. The renewal finds
 * no lock, and its answer cancels the renewals of the new hold. A relay delays that request and its answer for a moment.
 * The lease is the default one, so the program takes 55 s.
 *
 * <p>usage: java -cp 'lib/*' RedissonLateAnswer.java redis://127.0.0.1:6379
 */
public class RedissonLateAnswer {
    static final CyclicBarrier turn = new CyclicBarrier(2); // of the relay and the holder
    static final AtomicReference<Socket> renewing = new AtomicReference<>(); // the connection of the first renewal
    static volatile boolean answered;

    public static void main(String[] args) throws Exception {
        var relay = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
        new Thread(() -> accept(relay, URI.create(args[0]))).start();
        var config = new Config().setUseScriptCache(false); // so that the relay knows a renewal by its script
        config.useSingleServer().setAddress("redis://127.0.0.1:" + relay.getLocalPort());
        RLock lock = Redisson.create(config).getLock("late-answer");

        lock.lock();
        turn.await(); // the renewal has been sent
        lock.unlock();
        turn.await();
        turn.await(); // the server has answered it
        lock.lock();
        turn.await();

        Thread.sleep(config.getLockWatchdogTimeout() * 3 / 2);
        boolean stolen = Redisson.create(config).getLock("late-answer").tryLock();
        System.out.println(stolen ? "A second client got the held lock." : "The lock is still held.");
        System.exit(stolen ? 1 : 0);
    }

    static void accept(ServerSocket relay, URI redis) {
        try {
            while (true) {
                Socket client = relay.accept();
                var server = new Socket(redis.getHost(), redis.getPort());
                new Thread(() -> forward(client, server)).start();
                new Thread(() -> forward(server, client)).start();
            }
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    static void forward(Socket from, Socket to) {
        var buffer = new byte[65536];
        try {
            for (int n = from.getInputStream().read(buffer); n > 0; n = from.getInputStream().read(buffer)) {
                String text = new String(buffer, 0, n, StandardCharsets.ISO_8859_1);
                boolean isRenewal = text.contains("table.insert(result, 0)") && renewing.compareAndSet(null, to);
                boolean isItsAnswer = from == renewing.get() && !answered;
                if (isItsAnswer) answered = true;
                if (isRenewal || isItsAnswer) {
                    turn.await();
                    turn.await();
                }
                to.getOutputStream().write(buffer, 0, n);
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
