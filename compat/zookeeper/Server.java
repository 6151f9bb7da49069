import java.io.File;
import java.net.InetSocketAddress;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** Runs a real ZooKeeper in a directory, on a free loopback port, until standard input ends. */
public class Server {
    public static void main(String[] args) throws Exception {
        System.setProperty("zookeeper.extendedTypesEnabled", "true");
        System.setProperty("zookeeper.forceSync", "no");
        var listener = ServerCnxnFactory.createFactory(new InetSocketAddress("127.0.0.1", 0), 100);
        listener.startup(new ZooKeeperServer(new File(args[0]), new File(args[0]), 2000));
        System.out.println("serves at 127.0.0.1:" + listener.getLocalPort());
        System.in.read();
        System.exit(0);
    }
}
