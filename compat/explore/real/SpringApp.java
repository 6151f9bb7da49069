package example;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Writes an invoice for each order with Spring Boot's defaults. Only with --billing.wait=true does it wait for the write. */
@SpringBootApplication
public class SpringApp {
    private final KafkaTemplate<String, String> template;
    private final boolean waits;

    SpringApp(KafkaTemplate<String, String> template, @Value("${billing.wait:false}") boolean waits) {
        this.template = template;
        this.waits = waits;
    }

    @KafkaListener(id = "billing", topics = "orders")
    public void bill(String order) {
        var sent = template.send("invoices", "invoice for " + order);
        if (waits) {
            sent.join();
        }
    }

    public static void main(String[] args) {
        SpringApplication.run(SpringApp.class, args);
    }
}
