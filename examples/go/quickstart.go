// Creates a topic, writes a batch idempotently, streams it back and commits the offset, all through one broker.
// Usage: quickstart HOST:PORT TOPIC
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	balsav1 "balsa.dev/proto/balsa/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
)

const recordCount = 100

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: quickstart HOST:PORT TOPIC")
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func run(address, topic string) error {
	// With grpc-go 1.63 or newer, use grpc.NewClient and insecure.NewCredentials.
	conn, err := grpc.Dial(address, grpc.WithInsecure(), grpc.WithKeepaliveParams(
		keepalive.ClientParameters{Time: 20 * time.Second, Timeout: 10 * time.Second, PermitWithoutStream: true}))
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	if err := createTopic(ctx, conn, topic); err != nil {
		return fmt.Errorf("create topic: %w", err)
	}
	partition := int32(1)
	target := &balsav1.TopicPartition{Topic: topic, Partition: &partition}
	first, err := produce(ctx, conn, target)
	if err != nil {
		return fmt.Errorf("produce: %w", err)
	}
	if err := consume(ctx, conn, target, first); err != nil {
		return fmt.Errorf("consume: %w", err)
	}
	if err := commit(ctx, conn, target, first+recordCount); err != nil {
		return fmt.Errorf("commit: %w", err)
	}
	fmt.Printf("produced, consumed and committed %d records, from offset %d on\n", recordCount, first)
	return nil
}

func createTopic(ctx context.Context, conn *grpc.ClientConn, topic string) error {
	var trailer metadata.MD
	request := &balsav1.CreateTopicRequest{Name: topic, Partitions: 2}
	_, err := balsav1.NewTopicServiceClient(conn).CreateTopic(ctx, request, grpc.Trailer(&trailer))
	// The stable error code is in a plain-text trailer, so it needs no protobuf decoding.
	if reason := trailer.Get("balsa-reason"); len(reason) > 0 && reason[0] == "TOPIC_EXISTS" {
		return nil
	}
	return err
}

// produce sends one batch twice, as a client does after losing a response, and returns its first offset.
func produce(ctx context.Context, conn *grpc.ClientConn, target *balsav1.TopicPartition) (int64, error) {
	client := balsav1.NewProduceServiceClient(conn)
	producer, err := client.InitProducer(ctx, &balsav1.InitProducerRequest{})
	if err != nil {
		return 0, err
	}
	batch := &balsav1.RecordList{}
	for number := 0; number < recordCount; number++ {
		batch.Records = append(batch.Records, &balsav1.Record{Value: []byte(value(number))})
	}
	request := &balsav1.ProduceRequest{
		Acks: balsav1.AckLevel_ACK_LEVEL_QUORUM,
		Writes: []*balsav1.PartitionWrite{{
			Target:   target,
			Payload:  &balsav1.PartitionWrite_Records{Records: batch},
			Producer: &balsav1.ProducerSequence{ProducerId: producer.ProducerId, ProducerEpoch: producer.ProducerEpoch},
		}},
	}
	var attempts [2]*balsav1.Appended
	for attempt := range attempts {
		response, err := client.Produce(ctx, request)
		if err != nil {
			return 0, err
		}
		if err := partitionError(response.Results[0].GetError()); err != nil {
			return 0, err
		}
		attempts[attempt] = response.Results[0].GetAppended()
	}
	if !attempts[1].Duplicate || attempts[1].BaseOffset != attempts[0].BaseOffset {
		return 0, errors.New("the retry was not recognized as a duplicate")
	}
	return attempts[0].BaseOffset, nil
}

func consume(ctx context.Context, conn *grpc.ClientConn, target *balsav1.TopicPartition, first int64) error {
	stream, err := balsav1.NewFetchServiceClient(conn).Subscribe(ctx, &balsav1.SubscribeRequest{
		Target:   target,
		Start:    &balsav1.SubscribeRequest_Offset{Offset: first},
		UntilEnd: true,
	})
	if err != nil {
		return err
	}
	count := 0
	for {
		response, err := stream.Recv()
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		for _, record := range response.GetData().GetRecords().GetRecords() {
			if string(record.Value) != value(count) {
				return fmt.Errorf("offset %d holds %q instead of %q", record.Offset, record.Value, value(count))
			}
			count++
		}
	}
	if count != recordCount {
		return fmt.Errorf("received %d records instead of %d", count, recordCount)
	}
	return nil
}

// commit stores the offset of the next record to read, for a group without members.
func commit(ctx context.Context, conn *grpc.ClientConn, target *balsav1.TopicPartition, next int64) error {
	response, err := balsav1.NewOffsetServiceClient(conn).CommitOffsets(ctx, &balsav1.CommitOffsetsRequest{
		Group:   "quickstart-go",
		Offsets: []*balsav1.OffsetCommit{{Target: target, Offset: next}},
	})
	if err != nil {
		return err
	}
	return partitionError(response.Offsets[0].Error)
}

// partitionError converts the error of one partition, which a successful call may contain.
func partitionError(failure *balsav1.PartitionError) error {
	if failure == nil {
		return nil
	}
	return fmt.Errorf("%s: %s", failure.Reason, failure.Message)
}

func value(number int) string {
	return fmt.Sprintf("hello from go %d", number)
}
