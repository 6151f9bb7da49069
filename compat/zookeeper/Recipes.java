import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.Callable;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;

/**
 * Uses Curator's recipes, waits for a line of input, and uses them again. Before it sends that line, the test kills
 * every coordinator node and one broker. Arguments: a connect string, and the path of the state znode of a partition
 * that this broker leads. Run with -ea.
 */
public class Recipes {
    public static void main(String[] args) throws Exception {
        CuratorFramework ann = connect(args[0]), bob = connect(args[0]);
        InterProcessMutex held = new InterProcessMutex(ann, "/app/lock"), wanted = new InterProcessMutex(bob, "/app/lock");
        held.acquire();
        LeaderLatch first = new LeaderLatch(ann, "/app/leader", "ann"), second = new LeaderLatch(bob, "/app/leader", "bob");
        first.start();
        assert first.await(30, SECONDS);
        second.start();
        var cache = CuratorCache.build(bob, "/");
        cache.start();
        await(() -> cached(cache, args[1]).contains("\"leader_epoch\":0") && brokers(cache) == 3);
        ann.create().withTtl(100).withMode(CreateMode.PERSISTENT_WITH_TTL).forPath("/brief");
        var op = ann.transactionOp();
        ann.transaction().forOperations(op.create().forPath("/stock"), op.setData().withVersion(0).forPath("/stock", "7".getBytes()));
        try {
            ann.transaction().forOperations(op.delete().forPath("/stock"), op.check().forPath("/none"));
            assert false;
        } catch (KeeperException.NoNodeException expected) {
            await(() -> cached(cache, "/stock").equals("7"));
        }

        System.out.println("ready");
        System.in.read();

        await(() -> cached(cache, args[1]).contains("\"leader_epoch\":1") && brokers(cache) == 2);
        ann.setData().withVersion(1).forPath("/stock", "6".getBytes());
        await(() -> cached(cache, "/stock").equals("6"));
        assert !wanted.acquire(100, MILLISECONDS);
        held.release();
        assert wanted.acquire(30, SECONDS);
        wanted.release();
        assert first.await(30, SECONDS) && !second.hasLeadership();
        ann.close();
        assert second.await(30, SECONDS);
        await(() -> bob.checkExists().forPath("/brief") == null && bob.checkExists().forPath("/app/lock") == null);
        System.out.println("all held");
    }

    static CuratorFramework connect(String servers) {
        var client = CuratorFrameworkFactory.newClient(servers, new RetryNTimes(20, 200));
        client.start();
        return client;
    }

    static String cached(CuratorCache cache, String path) {
        return cache.get(path).map(node -> new String(node.getData())).orElse("");
    }

    static long brokers(CuratorCache cache) {
        return cache.stream().filter(node -> node.getPath().startsWith("/brokers/ids/")).count();
    }

    static void await(Callable<Boolean> condition) throws Exception {
        for (int tries = 0; !condition.call(); tries++) {
            assert tries < 600;
            Thread.sleep(50);
        }
    }
}
