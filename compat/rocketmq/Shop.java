import java.util.*;
import java.util.concurrent.*;
import org.apache.rocketmq.spring.annotation.*;
import org.apache.rocketmq.spring.core.*;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;

/** A Spring Boot application that uses RocketMQ's starter. The argument is the name server. It prints "passed" or fails. */
@ImportAutoConfiguration(org.apache.rocketmq.spring.autoconfigure.RocketMQAutoConfiguration.class)
public class Shop {
    static final BlockingQueue<String> got = new LinkedBlockingQueue<>();

    @RocketMQMessageListener(topic = "orders", consumerGroup = "billing", selectorExpression = "paid")
    public static class Billing implements RocketMQListener<String> {
        private final Set<String> failed = ConcurrentHashMap.newKeySet();

        public void onMessage(String order) {
            if (order.equals("retried") && failed.add(order)) {
                throw new IllegalStateException("the first attempt fails on purpose");
            }
            got.add(order);
        }
    }

    @RocketMQTransactionListener
    public static class Outcomes implements RocketMQLocalTransactionListener {
        public RocketMQLocalTransactionState executeLocalTransaction(Message m, Object outcome) {
            return (RocketMQLocalTransactionState) outcome;
        }

        public RocketMQLocalTransactionState checkLocalTransaction(Message m) {
            boolean rollback = new String((byte[]) m.getPayload()).equals("rollback");
            return rollback ? RocketMQLocalTransactionState.ROLLBACK : RocketMQLocalTransactionState.COMMIT;
        }
    }

    static Message<String> message(String body) {
        return MessageBuilder.withPayload(body).build();
    }

    public static void main(String[] args) {
        try {
            RocketMQTemplate t = SpringApplication.run(new Class<?>[] {Shop.class, Billing.class, Outcomes.class}, new String[] {
                "--rocketmq.name-server=" + args[0], "--rocketmq.producer.group=shop", "--rocketmq.producer.send-message-timeout=30000",
            }).getBean(RocketMQTemplate.class);
            t.syncSend("orders:unpaid", "filtered");
            t.syncSend("orders:paid", "single");
            t.syncSend("orders:paid", "retried");
            t.syncSend("orders:paid", List.of(message("batch 1"), message("batch 2")));
            t.syncSendOrderly("orders:paid", "ordered", "customer");
            t.syncSendDelayTimeMills("orders:paid", "delayed", 300);
            t.sendMessageInTransaction("orders:paid", message("rollback"), RocketMQLocalTransactionState.ROLLBACK);
            t.sendMessageInTransaction("orders:paid", message("commit"), RocketMQLocalTransactionState.COMMIT);
            t.sendMessageInTransaction("orders:paid", message("ask"), RocketMQLocalTransactionState.UNKNOWN);
            List<String> missing = new ArrayList<>(List.of("single", "retried", "batch 1", "batch 2", "ordered", "delayed", "commit", "ask"));
            while (!missing.isEmpty()) {
                String next = got.poll(90, TimeUnit.SECONDS);
                if (!missing.remove(next)) {
                    throw new AssertionError("got " + next + " while waiting for " + missing);
                }
            }
            System.out.println("passed");
            System.exit(0);
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
    }
}
