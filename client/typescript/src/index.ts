export { Admin } from './admin.js';
export type { GroupDescription, NewTopic, PartitionLag, TopicDescription } from './admin.js';
export { Consumer } from './consumer.js';
export type { ConsumerOptions, RebalanceListener } from './consumer.js';
export { BalsaError } from './errors.js';
export type { ErrorReason } from './errors.js';
export type { ClientOptions } from './options.js';
export { partitionForKey } from './partitioner.js';
export { Producer } from './producer.js';
export type { DeliveryCallback, ProducerOptions } from './producer.js';
export type {
  Bytes,
  ConsumerRecord,
  Header,
  PartitionOffset,
  ProducerRecord,
  RecordMetadata,
  TopicPartition,
} from './records.js';
