package brokersim;

import java.lang.invoke.MethodHandles;
import java.util.function.UnaryOperator;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.dynamic.*;
import net.bytebuddy.dynamic.loading.ClassLoadingStrategy;
import net.bytebuddy.pool.TypePool;

/** Changes a class of the class path before its first use. */
final class Patch {
    private Patch() { }

    /** The neighbor is another class of the same package, which gives the right to define a class there. */
    static void apply(Class<?> neighbor, String simpleName, UnaryOperator<DynamicType.Builder<?>> change) throws IllegalAccessException {
        var type = TypePool.Default.ofSystemLoader().describe(neighbor.getPackageName() + "." + simpleName).resolve();
        change.apply(new ByteBuddy().redefine(type, ClassFileLocator.ForClassLoader.ofSystemLoader())).make()
            .load(neighbor.getClassLoader(), ClassLoadingStrategy.UsingLookup.of(MethodHandles.privateLookupIn(neighbor, MethodHandles.lookup())));
    }
}
