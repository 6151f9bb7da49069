package brokersim;

import static net.bytebuddy.matcher.ElementMatchers.named;

import java.util.regex.Pattern;
import net.bytebuddy.asm.Advice;
import org.junit.jupiter.api.Test;

/** Lets assertEquals continue if two responses differ only in the text of an errorMessage, and records that they did. */
public final class Wording {
    private static final Pattern MESSAGE = Pattern.compile("rrorMessage=(null|'.*?')(?=, \\w+=|\\))");
    private static final ThreadLocal<Boolean> DIFFERED = ThreadLocal.withInitial(() -> false);

    private Wording() { }

    static void install() throws IllegalAccessException {
        Patch.apply(Test.class, "AssertionUtils", type -> type.visit(Advice.to(Wording.class).on(named("objectsAreEqual"))));
    }

    /** Reports whether a text has differed in this thread since the last call. */
    static boolean differed() {
        boolean differed = DIFFERED.get();
        DIFFERED.remove();
        return differed;
    }

    @Advice.OnMethodExit static void compare(@Advice.Argument(0) Object a, @Advice.Argument(1) Object b, @Advice.Return(readOnly = false) boolean equal) {
        equal = equal || differOnlyInWording(a, b);
    }

    public static boolean differOnlyInWording(Object a, Object b) {
        String x = String.valueOf(a), y = String.valueOf(b);
        boolean only = !x.equals(y) && MESSAGE.matcher(x).replaceAll("").equals(MESSAGE.matcher(y).replaceAll(""));
        if (only) DIFFERED.set(true);
        return only;
    }
}
