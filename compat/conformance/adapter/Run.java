package brokersim;

import java.io.PrintStream;
import java.lang.reflect.Method;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.*;
import org.apache.kafka.common.test.api.*;
import org.junit.platform.commons.support.*;
import org.junit.platform.engine.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/**
 * Runs the cluster tests that the arguments name, as CLASS, CLASS#METHOD or CLASS#METHOD[NUMBER]. It prints one line for each
 * test, with tabs between the outcome, the name, the seconds and the error. The property "threads" sets how many run at once.
 */
public final class Run implements TestExecutionListener {
    private static final PrintStream RESULTS = System.out;
    private static final Pattern NAME = Pattern.compile("([^#]+)(?:#([^\\[]+)(?:\\[(\\d+)])?)?");
    private static final Map<String, String> JUNIT = Map.of(
        "junit.jupiter.extensions.autodetection.enabled", "true",
        "junit.jupiter.extensions.autodetection.include", Provider.class.getName(),
        "junit.jupiter.execution.timeout.default", "240s");

    private final String method;
    private long began = System.nanoTime();

    private Run(String method) { this.method = method; }

    public static void main(String[] args) throws Exception {
        PrintStream errors = System.err;
        try {
            Wording.install();
            PerThread.install();
            List<Callable<Object>> tests = new ArrayList<>();
            for (String arg : args) tests.addAll(select(arg));
            for (Future<Object> test : Executors.newFixedThreadPool(Integer.getInteger("threads", 1)).invokeAll(tests)) test.get();
        } catch (Exception | LinkageError e) {
            e.printStackTrace(errors);
            System.exit(2);
        }
        System.exit(0); // Some tests leave threads of their clients behind.
    }

    private static List<Callable<Object>> select(String name) throws ClassNotFoundException {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) throw new IllegalArgumentException(name + " is not of the form CLASS, CLASS#METHOD or CLASS#METHOD[NUMBER]");
        Class<?> type = Class.forName(parts.group(1), false, Run.class.getClassLoader());
        List<Callable<Object>> tests = new ArrayList<>();
        for (Method method : ReflectionSupport.findMethods(type, Run::needsCluster, HierarchyTraversalMode.TOP_DOWN)) {
            if (parts.group(2) != null && !parts.group(2).equals(method.getName())) continue;
            var whole = DiscoverySelectors.selectMethod(type, method);
            DiscoverySelector selector = parts.group(3) == null ? whole : DiscoverySelectors.selectIteration(whole, Integer.parseInt(parts.group(3)) - 1);
            tests.add(Executors.callable(() -> LauncherFactory.create().execute(
                LauncherDiscoveryRequestBuilder.request().selectors(selector).configurationParameters(JUNIT).build(),
                new Run(type.getName() + "#" + method.getName()))));
        }
        if (tests.isEmpty()) throw new IllegalArgumentException(name + " names no test that uses a cluster");
        return tests;
    }

    /** The other tests of a class say nothing about a broker. */
    private static boolean needsCluster(Method method) {
        return method.isAnnotationPresent(ClusterTest.class) || method.isAnnotationPresent(ClusterTests.class) || method.isAnnotationPresent(ClusterTemplate.class);
    }

    @Override public void executionStarted(TestIdentifier test) { began = System.nanoTime(); }

    @Override public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Throwable error = result.getThrowable().orElse(null);
        if (!test.isTest() && error == null) return;
        boolean wording = Wording.differed();
        String lacks = Cluster.lackOf(test.getUniqueId());
        if (error == null) print(wording ? "wording" : "passed", test, "");
        else print("failed", test, lacks != null ? "needs " + lacks : describe(error));
    }

    private void print(String outcome, TestIdentifier test, String detail) {
        String number = test.isTest() ? "[" + test.getUniqueIdObject().getLastSegment().getValue().substring(1) + "]" : "";
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began);
        RESULTS.println(outcome + "\t" + method + number + "\t" + seconds + "\t" + detail.replaceAll("\\s+", " "));
    }

    /** Prints a line that fails the whole run, and returns the error for the test. */
    static AssertionError reportBroken(java.nio.file.Path log, String why) {
        RESULTS.println("broken\t" + why.replaceAll("\\s+", " ") + "; its events are in " + log);
        return new AssertionError(why);
    }

    /** Returns the error with its cause, after the lines of the test that led to it. */
    private static String describe(Throwable error) {
        List<String> lines = Arrays.stream(error.getStackTrace()).filter(frame -> String.valueOf(frame.getFileName()).contains("Test."))
            .limit(3).map(frame -> frame.getFileName() + ":" + frame.getLineNumber()).toList();
        return lines + " " + error + (error.getCause() == null ? "" : ", caused by " + error.getCause());
    }
}
