import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Arrays;

/**
 * Runs many of Kafka's command line tools in one JVM. Each input line has a class name and its arguments.
 * The output of the tool is followed by a zero byte and a line with its exit status.
 */
public class Tools {
    static Integer status;

    public static void main(String[] none) throws Exception {
        var out = System.out;
        System.setOut(new PrintStream(new OutputStream() {
            @Override
            public void write(int b) {
                if (status == null) out.write(b); // a real process prints nothing after it exits
            }
        }));
        System.setErr(System.out);
        catchExits();
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split(" +");
            status = null;
            try {
                Class.forName(words[0]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(words, 1, words.length));
            } catch (InvocationTargetException e) {
                if (status == null) {
                    e.getCause().printStackTrace();
                    status = 1;
                }
            }
            out.println("\0" + (status == null ? 0 : status));
        }
    }

    /** Makes a tool's exit end only the tool. Kafka's class for that is in another package in 2.8 than in 4.4. */
    static void catchExits() throws Exception {
        Class<?> exit;
        try {
            exit = Class.forName("org.apache.kafka.common.utils.internals.Exit");
        } catch (ClassNotFoundException e) {
            exit = Class.forName("org.apache.kafka.common.utils.Exit");
        }
        Class<?> procedure = Class.forName(exit.getName() + "$Procedure");
        exit.getMethod("setExitProcedure", procedure).invoke(null, Proxy.newProxyInstance(exit.getClassLoader(), new Class<?>[] {procedure}, (proxy, method, args) -> {
            if (status == null) status = (Integer) args[0]; // keep the first status: a tool may catch the exception and exit again
            throw new Error("the tool has ended");
        }));
    }
}
