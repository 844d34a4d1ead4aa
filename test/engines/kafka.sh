# shellcheck shell=bash
# The rows of test/engines/run for Routine Load.

kafka_kills() { e2e TestKafka "$2"; }
kafka_speed() { e2e TestKafkaSpeed "$2"; }
kafka_example() { examples/kafka/run.sh; }
broker='maven org.apache.kafka:kafka-tools:4.4.0 org.apache.kafka:kafka_2.13:4.4.0'
row kafka-example 4.4.0 kafka_example "$broker"
row 'kafka, kills' 4.4.0 kafka_kills "$broker"
row kafka-speed 4.4.0 kafka_speed "$broker"
