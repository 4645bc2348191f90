package lockcheck;

import java.io.BufferedReader;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** What a hooked line calls, and the JVM's end of the protocol that link.go describes. */
public final class Hook {
    private static final File REQUESTS = new File("/dev/fd/3");
    private static final File ANSWERS = new File("/dev/fd/4");

    private static final Set<String> executed = ConcurrentHashMap.newKeySet();
    private static final Queue<String> unreported = new ConcurrentLinkedQueue<>();
    private static volatile boolean watched;

    // A monitor guards the rest, because the locks of java.util.concurrent would use up a thread's permit to park.
    private static final Object monitor = new Object();
    private static final Set<Long> paused = new HashSet<>();
    private static String armed = "";
    private static OutputStream answers;

    private Hook() {}

    /** Runs before each hooked line. */
    public static void at(String line) {
        if (!executed.contains(line) && executed.add(line)) report("ran " + line);
        if (watched) step(line);
    }

    /** Adds a message to the next report. */
    static void report(String message) { unreported.add(message); }

    /** Begins to serve lockcheck, and returns whether that is possible. */
    static boolean connect() throws IOException {
        boolean arePipes = REQUESTS.exists() && !REQUESTS.isFile() && ANSWERS.exists() && !ANSWERS.isFile();
        if (!arePipes) return false; // a launcher has closed them, and the JVM has used their numbers for its own files
        answers = new FileOutputStream(ANSWERS, true);
        var requests = new BufferedReader(new InputStreamReader(new FileInputStream(REQUESTS), StandardCharsets.UTF_8));
        var server = new Thread("lockcheck-hooks") {
            @Override
            public void run() { serve(requests); }
        };
        server.setDaemon(true);
        server.start();
        send("ready threads");
        return true;
    }

    @SuppressWarnings("deprecation") // JDK 17 has no threadId
    private static void step(String line) {
        Thread thread = Thread.currentThread();
        long id = thread.getId();
        synchronized (monitor) {
            if (!armed.equals(line) && !armed.equals("*")) {
                send("at " + id + " " + line);
                return;
            }
            armed = "";
            paused.add(id);
            send("paused " + id + " " + line + " " + thread.getName().replace('\n', ' '));
            awaitResume(id);
        }
    }

    // awaitResume ignores interrupts and keeps the flag, like a thread that the scheduler has put aside.
    private static void awaitResume(long id) {
        boolean interrupted = false;
        while (paused.contains(id)) {
            try {
                monitor.wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }

    private static void serve(BufferedReader requests) {
        try {
            for (String request = requests.readLine(); request != null; request = requests.readLine()) {
                String[] words = request.split(" ", 2);
                obey(words[0], words[words.length - 1]);
                send("done");
            }
        } catch (IOException e) {
            e.printStackTrace();
        }
        obey("rest", "");
    }

    private static void obey(String verb, String argument) {
        synchronized (monitor) {
            switch (verb) {
                case "watch" -> { watched = true; }
                case "arm" -> { armed = argument; }
                case "resume" -> paused.remove(Long.valueOf(argument));
                case "report" -> sendReport();
                default -> {
                    watched = false;
                    armed = "";
                    paused.clear();
                }
            }
            monitor.notifyAll();
        }
    }

    private static void sendReport() {
        var text = new StringBuilder();
        for (String message = unreported.poll(); message != null; message = unreported.poll()) {
            text.append(message).append('\n');
        }
        send(text.toString());
    }

    private static void send(String message) {
        synchronized (monitor) {
            try {
                answers.write((message + "\n").getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                watched = false; // lockcheck has gone
            }
        }
    }
}
