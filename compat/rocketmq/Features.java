import java.util.*;
import java.util.concurrent.*;
import java.util.function.Function;
import org.apache.rocketmq.client.consumer.*;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.compression.CompressionType;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.*;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;

/** Uses each feature of RocketMQ's Java client. The argument is the name server. It prints "passed" or fails. */
public class Features {
    static String nameServer;

    public static void main(String[] args) {
        nameServer = args[0];
        try {
            run();
            System.out.println("passed");
            System.exit(0);
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    static void run() throws Exception {
        TransactionMQProducer p = new TransactionMQProducer("shop");
        p.setNamesrvAddr(nameServer);
        p.setSendMsgTimeout(30_000);
        p.setHeartbeatBrokerInterval(1000);
        p.setTransactionListener(new TransactionListener() {
            public LocalTransactionState executeLocalTransaction(Message m, Object outcome) {
                return (LocalTransactionState) outcome;
            }

            public LocalTransactionState checkLocalTransaction(MessageExt m) {
                return body(m).equals("rollback") ? LocalTransactionState.ROLLBACK_MESSAGE : LocalTransactionState.COMMIT_MESSAGE;
            }
        });
        p.start();

        p.send(message("plain", "A", "one"));
        p.send(List.of(message("plain", "B", "two"), message("plain", "C", "three")));
        for (CompressionType type : CompressionType.values()) {
            p.setCompressType(type);
            p.send(message("plain", "long", "x".repeat(9000)));
        }
        p.send(message("created", "A", "by a send"));
        expect(push(consumer("created", "created", "*"), Features::body, true), "by a send");
        expect(push(consumer("tags", "plain", "A || C"), Features::body, true), "one", "three");
        expect(push(consumer("long", "plain", "long"), m -> "" + body(m).length(), true), "9000", "9000", "9000");
        for (int i = 0; i < 2; i++) {
            DefaultMQPushConsumer c = consumer("everyone", "plain", "B");
            c.setMessageModel(MessageModel.BROADCASTING);
            c.setInstanceName("member-" + i);
            expect(push(c, Features::body, true), "two");
        }

        DefaultLitePullConsumer pull = new DefaultLitePullConsumer("pulling");
        pull.setNamesrvAddr(nameServer);
        pull.subscribe("plain", "B");
        pull.start();
        check(body(pull.poll(90_000).get(0)).equals("two"), "the pull consumer's message");

        for (int i = 0; i < 20; i++) {
            p.send(message("ordered", "A", "" + i), (queues, m, arg) -> queues.get(1), null);
        }
        BlockingQueue<String> ordered = inOrder(consumer("ordered", "ordered", "*"), ConsumeOrderlyStatus.SUCCESS);
        for (int i = 0; i < 20; i++) {
            check(("" + i).equals(ordered.poll(90, TimeUnit.SECONDS)), "ordered message " + i);
        }

        Message level = message("delayed", "A", "level"), timer = message("delayed", "A", "timer");
        level.setDelayTimeLevel(1);
        timer.setDelayTimeMs(300);
        p.send(level);
        p.send(timer);
        expect(push(consumer("delayed", "delayed", "*"), Features::body, true), "level", "timer");

        p.send(message("failing", "A", "poison"));
        DefaultMQPushConsumer failing = consumer("failing", "failing", "*");
        failing.setMaxReconsumeTimes(2);
        expect(push(failing, m -> m.getTopic() + m.getReconsumeTimes(), false), "failing0", "failing1", "failing2");
        expect(push(consumer("auditors", "%DLQ%failing", "*"), Features::body, true), "poison");

        p.send(message("stuck", "A", "stuck"));
        DefaultMQPushConsumer stuck = consumer("stuck", "stuck", "*");
        stuck.setMaxReconsumeTimes(1);
        inOrder(stuck, ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
        expect(push(consumer("rescuers", "%DLQ%stuck", "*"), Features::body, true), "stuck");

        p.sendMessageInTransaction(message("transactions", "A", "rollback"), LocalTransactionState.ROLLBACK_MESSAGE);
        p.sendMessageInTransaction(message("transactions", "A", "commit"), LocalTransactionState.COMMIT_MESSAGE);
        p.sendMessageInTransaction(message("transactions", "A", "ask"), LocalTransactionState.UNKNOW);
        expect(push(consumer("transactions", "transactions", "*"), Features::body, true), "commit", "ask");

        DefaultMQPushConsumer sql = consumer("sql", "plain", "*");
        sql.subscribe("plain", MessageSelector.bySql("a > 1"));
        try {
            push(sql, Features::body, true);
            check(false, "a consumer with an SQL filter has started");
        } catch (MQClientException e) {
            check(e.getMessage().contains("SQL92"), e.getMessage());
        }
    }

    static Message message(String topic, String tag, String body) {
        return new Message(topic, tag, body.getBytes());
    }

    static String body(Message m) {
        return new String(m.getBody());
    }

    static DefaultMQPushConsumer consumer(String group, String topic, String tags) throws Exception {
        DefaultMQPushConsumer c = new DefaultMQPushConsumer(group);
        c.setNamesrvAddr(nameServer);
        c.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        c.subscribe(topic, tags);
        return c;
    }

    static BlockingQueue<String> push(DefaultMQPushConsumer c, Function<MessageExt, String> describe, boolean succeeds) throws Exception {
        BlockingQueue<String> got = new LinkedBlockingQueue<>();
        c.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            messages.forEach(m -> got.add(describe.apply(m)));
            return succeeds ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER;
        });
        c.start();
        return got;
    }

    static BlockingQueue<String> inOrder(DefaultMQPushConsumer c, ConsumeOrderlyStatus result) throws Exception {
        BlockingQueue<String> got = new LinkedBlockingQueue<>();
        c.setSuspendCurrentQueueTimeMillis(10);
        c.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
            messages.forEach(m -> got.add(body(m)));
            return result;
        });
        c.start();
        return got;
    }

    /** Checks that the next messages are the wanted ones, in any order. */
    static void expect(BlockingQueue<String> got, String... want) throws Exception {
        List<String> missing = new ArrayList<>(List.of(want));
        while (!missing.isEmpty()) {
            String next = got.poll(90, TimeUnit.SECONDS);
            check(missing.remove(next), "got " + next + " while waiting for " + missing);
        }
    }

    static void check(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }
}
