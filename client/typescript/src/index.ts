export type { Acl, Quota } from './access.js';
export { Admin } from './admin.js';
export type { GroupDescription, NewTopic, PartitionLag, TopicDescription, TransactionDescription } from './admin.js';
export type { Cancellable } from './cancellation.js';
export { Consumer } from './consumer.js';
export type { ConsumerOptions, RebalanceListener } from './consumer.js';
export { Reject, RetryAfter } from './delivery.js';
export type { Acknowledgement, Delivery } from './delivery.js';
export { BalsaError, EndOffsetMismatchError } from './errors.js';
export type { ErrorReason } from './errors.js';
export type { ClientOptions, IsolationLevel, SecurityOptions } from './options.js';
export { partitionForKey } from './partitioner.js';
export { Producer } from './producer.js';
export type { DeliveryCallback, ProducerOptions } from './producer.js';
export { QueueConsumer } from './queue.js';
export type { QueueConsumerOptions, ReceiveOptions } from './queue.js';
export type { QueueHandler, WorkOptions } from './queue-worker.js';
export type {
  Bytes,
  ConsumerRecord,
  GroupOffsets,
  Header,
  OffsetCommit,
  PartitionOffset,
  ProducerRecord,
  RecordContent,
  RecordMetadata,
  TopicPartition,
} from './records.js';
export type { TransactionScope } from './transactions.js';
