import java.io.BufferedReader;
import java.io.InputStreamReader;

/** Each line of the input starts a thread, which counts and prints the result. The tests name lines of this file. */
public class Counter {
    static int count;

    static int add() {
        int before = count;
        count = before + 1;
        try {
            return Integer.parseInt("" + count);
        } catch (NumberFormatException e) {
            throw new IllegalStateException(before > 0 ? "late" : "early"); // a stack frame names this new object
        }
    }

    static void unused() {
        count = 0;
    }

    public static void main(String[] args) throws Exception {
        var in = new BufferedReader(new InputStreamReader(System.in));
        System.out.println(String.join(" ", args));
        while (in.readLine() != null) new Thread(() -> System.out.println(add()), "a counter").start();
    }
}
