package brokersim;

import static net.bytebuddy.matcher.ElementMatchers.*;

import java.io.*;
import net.bytebuddy.asm.MemberSubstitution;
import net.bytebuddy.description.type.TypeDescription;
import net.bytebuddy.implementation.MethodCall;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.tools.TopicCommand;

/**
 * The tests of Kafka's tools replace the standard streams and the exit procedure of the whole JVM. This class gives each
 * thread its own, so that these tests can run in parallel. Output that no test captures is discarded.
 */
public final class PerThread {
    private static final Stream OUT = new Stream(), ERR = new Stream();
    private static final ThreadLocal<Exit.Procedure> EXIT = new InheritableThreadLocal<>();

    private PerThread() { }

    private static final class Stream extends OutputStream {
        final ThreadLocal<PrintStream> target = new InheritableThreadLocal<>();
        final PrintStream shared = new PrintStream(this, true);

        /** A test ends its capture by setting the stream that it found, which is the shared one. */
        void set(PrintStream stream) { target.set(stream == shared ? null : stream); }

        @Override public void write(int b) { write(new byte[] {(byte) b}, 0, 1); }

        @Override public void write(byte[] bytes, int offset, int length) {
            if (target.get() != null) target.get().write(bytes, offset, length);
        }
    }

    static void install() throws ReflectiveOperationException {
        var setOut = PerThread.class.getMethod("setOut", PrintStream.class);
        var setErr = PerThread.class.getMethod("setErr", PrintStream.class);
        Patch.apply(TopicCommand.class, "ToolsTestUtils", type -> type.visit(MemberSubstitution.relaxed()
            .method(named("setOut")).replaceWith(setOut).method(named("setErr")).replaceWith(setErr).on(any())));
        Patch.apply(ByteUtils.class, "Exit", type -> type
            .method(named("setExitProcedure")).intercept(call("setExitProcedure"))
            .method(named("resetExitProcedure")).intercept(call("resetExitProcedure"))
            .method(named("exit").and(takesArguments(2))).intercept(call("exit")));
        System.setOut(OUT.shared);
        System.setErr(ERR.shared);
    }

    private static MethodCall call(String name) {
        return MethodCall.invoke(TypeDescription.ForLoadedType.of(PerThread.class)
            .getDeclaredMethods().filter(named(name)).getOnly()).withAllArguments();
    }

    public static void setOut(PrintStream stream) { OUT.set(stream); }

    public static void setErr(PrintStream stream) { ERR.set(stream); }

    public static void setExitProcedure(Exit.Procedure procedure) { EXIT.set(procedure); }

    public static void resetExitProcedure() { EXIT.remove(); }

    public static void exit(int status, String message) {
        if (EXIT.get() == null) throw new AssertionError("the tool exited with status " + status + ": " + message);
        EXIT.get().execute(status, message);
    }
}
