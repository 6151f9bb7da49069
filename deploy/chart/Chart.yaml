apiVersion: v2
name: brokersim
description: A whole Kafka-compatible cluster in one pod, for tests and teaching. It is not for production.
type: application
version: 0.1.0
appVersion: dev
