<?xml version="1.0" encoding="UTF-8"?>
<!-- RocketMQ's starter for Spring Boot. ../kafka/classpath.sh prints its class path. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>brokersim</groupId>
  <artifactId>rocketmq-spring</artifactId>
  <version>0</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-spring-boot-starter</artifactId>
      <version>2.3.6</version>
    </dependency>
  </dependencies>
</project>
