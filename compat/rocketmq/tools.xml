<?xml version="1.0" encoding="UTF-8"?>
<!-- RocketMQ's admin tool, mqadmin. ../kafka/classpath.sh prints its class path. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>brokersim</groupId>
  <artifactId>rocketmq-tools</artifactId>
  <version>0</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-tools</artifactId>
      <version>5.3.3</version>
    </dependency>
  </dependencies>
</project>
