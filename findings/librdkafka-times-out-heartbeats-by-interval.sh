#!/usr/bin/env bash
# librdkafka 2.14.1 uses the heartbeat interval that a KIP-848 coordinator sends as the timeout of each heartbeat request,
# and not socket.timeout.ms, 60 s by default. A coordinator that shortens the interval to speed up a rebalance therefore
# makes the client time out a slow response and close the connection. Kafka's Java client uses request.timeout.ms.
# Balsa gives its short interval only to the Java client.
#
# Seen, against librdkafka's own mock cluster, with one response delayed by 3 s:
#   interval 500 ms: heartbeat timed out
#   interval 5000 ms: no timeout
#
# Needs micromamba and gcc.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create -q -y -p "$work/conda" -c conda-forge librdkafka=2.14.1 >&2

cat > member.c <<'C'
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { CONSUMER_GROUP_HEARTBEAT = 68 };
static volatile int timed_out;

static void on_log(const rd_kafka_t *client, int level, const char *facility, const char *text) {
    if (strstr(text, "Timed out ConsumerGroupHeartbeat")) timed_out = 1;
}

static void poll_for(rd_kafka_t *consumer, int seconds) {
    for (time_t end = time(NULL) + seconds; time(NULL) < end;) {
        rd_kafka_message_t *message = rd_kafka_consumer_poll(consumer, 100);
        if (message) rd_kafka_message_destroy(message);
    }
}

int main(int argc, char **argv) {
    char error[256];
    rd_kafka_conf_t *quiet = rd_kafka_conf_new();
    rd_kafka_conf_set_log_cb(quiet, on_log);
    rd_kafka_mock_cluster_t *cluster = rd_kafka_mock_cluster_new(rd_kafka_new(RD_KAFKA_PRODUCER, quiet, error, sizeof error), 1);
    rd_kafka_mock_topic_create(cluster, "orders", 1, 1);
    rd_kafka_mock_set_group_consumer_heartbeat_interval_ms(cluster, atoi(argv[1]));

    rd_kafka_conf_t *options = rd_kafka_conf_new();
    rd_kafka_conf_set_log_cb(options, on_log);
    rd_kafka_conf_set(options, "bootstrap.servers", rd_kafka_mock_cluster_bootstraps(cluster), error, sizeof error);
    rd_kafka_conf_set(options, "group.id", "billing", error, sizeof error);
    rd_kafka_conf_set(options, "group.protocol", "consumer", error, sizeof error);
    rd_kafka_t *consumer = rd_kafka_new(RD_KAFKA_CONSUMER, options, error, sizeof error);
    rd_kafka_poll_set_consumer(consumer);
    rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, "orders", RD_KAFKA_PARTITION_UA);
    rd_kafka_subscribe(consumer, topics);

    poll_for(consumer, 4);
    rd_kafka_mock_broker_push_request_error_rtts(cluster, 1, CONSUMER_GROUP_HEARTBEAT, 1, RD_KAFKA_RESP_ERR_NO_ERROR, 3000);
    poll_for(consumer, 11);
    size_t unused;
    rd_kafka_mock_broker_error_stack_cnt(cluster, 1, CONSUMER_GROUP_HEARTBEAT, &unused);
    printf("interval %s ms: %s\n", argv[1], unused ? "no heartbeat was delayed" : timed_out ? "heartbeat timed out" : "no timeout");
}
C
gcc member.c -Iconda/include -Lconda/lib -Wl,-rpath,"$work/conda/lib" -lrdkafka -o member
{ ./member 500; ./member 5000; } | tee seen
diff seen - <<'EXPECTED'
interval 500 ms: heartbeat timed out
interval 5000 ms: no timeout
EXPECTED
