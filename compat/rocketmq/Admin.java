import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.tools.command.MQAdminStartup;

/** Runs mqadmin's commands around a producer and a consumer, in one process. The argument is the name server. */
public class Admin {
    static String nameServer;

    public static void main(String[] args) {
        nameServer = args[0];
        try {
            run();
            System.out.println("passed");
        } catch (Throwable e) {
            e.printStackTrace();
        }
        System.exit(0);
    }

    static void run() throws Exception {
        eventually("clusterList", "broker-a"); // on a busy machine, the first connection of a JVM may exceed the timeout
        expect("updateTopic -t TestTopic -c DefaultCluster", "create topic to \\S+ success");
        expect("updateTopic -t Ordered -c DefaultCluster -o true -a +message.type=FIFO", "set cluster orderConf");
        expect("updateSubGroup -g billing -c DefaultCluster", "create subscription group to \\S+ success");
        eventually("topicList", "(?m)^TestTopic$");
        expect("topicRoute -t TestTopic", "\"writeQueueNums\":8");
        expect("clusterList", "DefaultCluster +broker-a +0 +\\S+ +V5_3_3 .* true");
        expect("brokerStatus -c DefaultCluster", "brokerVersionDesc +: V5_3_3");

        var producer = new DefaultMQProducer("shop");
        producer.setNamesrvAddr(nameServer);
        producer.setVipChannelEnabled(true); // as clients up to 4.4 do by default
        producer.setSendMsgTimeout(30_000);
        producer.start();
        SendResult last = null;
        for (int i = 0; i < 16; i++) {
            last = producer.send(new Message("TestTopic", "paid", "order-" + i, ("body " + i).getBytes()));
        }
        var got = new ConcurrentLinkedQueue<String>();
        var consumer = new DefaultMQPushConsumer("billing");
        consumer.setNamesrvAddr(nameServer);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe("TestTopic", "paid");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            messages.forEach(m -> got.add(new String(m.getBody())));
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        await("16 messages", () -> Set.copyOf(got).size() == 16);

        expect("clusterList -m", "broker-a .* [1-9]\\d+ +[1-9]\\d+");
        expect("topicStatus -t TestTopic", "broker-a +7 +0 +2 +2\\d\\d\\d-");
        expect("topicStatus -t TestTopic -c DefaultCluster", "broker-a +7 +0 +2 ");
        eventually("consumerProgress -g billing", "(?s)TestTopic +broker-a +7 +2 +2 +0 .*Diff Total: 0");
        expect("consumerProgress", "billing +1 +V5_3_3 +PUSH +CLUSTERING");
        expect("consumerConnection -g billing", "(?s)JAVA +V5_3_3.*TestTopic +paid.*CONSUME_FROM_FIRST_OFFSET");
        eventually("producerConnection -g shop -t TestTopic", "JAVA +V5_3_3");
        expect("topicList -c", "DefaultCluster +TestTopic +billing");
        expect("getConsumerConfig -g billing", "retryMaxTimes += +16");
        for (String id : new String[] {last.getOffsetMsgId(), last.getMsgId()}) {
            expect("queryMsgById -t TestTopic -f UTF-8 -i " + id, "(?s)\\[order-15].*body 15.*billing, trackType=CONSUMED,");
        }
        expect("queryMsgByKey -t TestTopic -k order-15", last.getMsgId());
        expect("queryMsgByUniqueKey -t TestTopic -i " + last.getMsgId(), "\\[order-15]");
        expect("printMsg -t TestTopic", "BODY: body 15");

        eventually("resetOffsetByTime -g misspelt -t TestTopic -s 1", "CODE: 26");
        eventually("deleteTopic -t TRANS_CHECK_MAX_TIME_TOPIC -c DefaultCluster", "CODE: 29");

        got.clear();
        expect("resetOffsetByTime -g billing -t TestTopic -s 1", "broker-a +7 +0");
        await("the messages again", () -> Set.copyOf(got).size() == 16);
        consumer.shutdown();
        expect("resetOffsetByTime -g billing -t TestTopic -s now", "broker-a +7 +2");
        expect("deleteSubGroup -g billing -c DefaultCluster -r true", "delete subscription group \\[billing].*success");

        expect("updateTopicPerm -t Ordered -c DefaultCluster -p 4", "update topic perm from 6 to 4");
        eventually("topicRoute -t Ordered", "\"perm\":4");
        try {
            throw new AssertionError("a read-only topic has accepted " + producer.send(new Message("Ordered", "x".getBytes())));
        } catch (MQClientException expected) {
            producer.shutdown();
        }
        expect("deleteTopic -t TestTopic -c DefaultCluster", "from NameServer success");
        if (mqadmin("topicList").contains("TestTopic")) {
            throw new AssertionError("the topic is still listed");
        }
    }

    /** Returns what a command prints. */
    static String mqadmin(String command) {
        PrintStream out = System.out, err = System.err;
        var printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true));
        System.setErr(System.out);
        try {
            MQAdminStartup.main((command + " -n " + nameServer).split(" "));
        } finally {
            System.setOut(out);
            System.setErr(err);
        }
        return printed.toString();
    }

    static void expect(String command, String pattern) {
        String printed = mqadmin(command);
        // A query writes each body to a file in a fixed directory.
        Pattern.compile("Message Body Path: +(\\S+)").matcher(printed).results().forEach(path -> new File(path.group(1)).delete());
        if (!Pattern.compile(pattern).matcher(printed).find() || printed.contains("Exception")) {
            throw new AssertionError(command + " does not print " + pattern + " without an error:\n" + printed);
        }
    }

    static void eventually(String command, String pattern) throws Exception {
        await(command + " to print " + pattern, () -> Pattern.compile(pattern).matcher(mqadmin(command)).find());
    }

    static void await(String what, Callable<Boolean> done) throws Exception {
        for (long deadline = System.nanoTime() + 120_000_000_000L; !done.call(); Thread.sleep(500)) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("timed out waiting for " + what);
            }
        }
    }
}
