"""Writes an invoice for each order with Bytewax, which keeps its offsets in a recovery directory and commits none."""

import os

import bytewax.operators as op
from bytewax.connectors.kafka import KafkaSink, KafkaSinkMessage, KafkaSource
from bytewax.dataflow import Dataflow

brokers = os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(",")
flow = Dataflow("billing")
orders = op.input("orders", flow, KafkaSource(brokers, ["orders"]))
invoices = op.map("bill", orders, lambda order: KafkaSinkMessage(order.key, order.value))
op.output("invoices", invoices, KafkaSink(brokers, "invoices"))
