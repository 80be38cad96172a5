import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { status, type ServiceError } from '@grpc/grpc-js';
import { BalsaError } from './errors.js';
import type { PartitionError } from './gen/balsa/v1/common_pb.js';

export function fromPartitionError(error: PartitionError): BalsaError {
  const { reason, message, definitelyNotWritten, metadata } = error;
  return new BalsaError(reason, message, { definitelyNotWritten, metadata, retryAfterMs: Number(error.retryAfterMs) });
}

/** Maps a failed call. Without a reason from a broker, the outcome is unknown. */
export function fromStatus(error: ServiceError, endpoint: string): BalsaError {
  const [reason] = error.metadata.get('balsa-reason');
  if (reason !== undefined) {
    const [details] = error.metadata.get('grpc-status-details-bin');
    const metadata = details instanceof Uint8Array ? errorInfoMetadata(details) : {};
    const definitelyNotWritten = metadata.definitely_not_written === 'true';
    return new BalsaError(reason.toString(), error.details, { definitelyNotWritten, metadata });
  }
  const message = `The request to ${endpoint} failed with ${status[error.code]}: ${error.details}`;
  const details = { definitelyNotWritten: false, cause: error };
  switch (error.code) {
    case status.DEADLINE_EXCEEDED:
      return new BalsaError('TIMEOUT', message, details);
    case status.UNIMPLEMENTED:
      return new BalsaError('UNSUPPORTED_VERSION', message, details);
    case status.UNAUTHENTICATED:
    case status.PERMISSION_DENIED:
      return new BalsaError('NETWORK', message, { ...details, retriable: false });
    default:
      return new BalsaError('NETWORK', message, details);
  }
}

/** Reads `google.rpc.Status.details[ErrorInfo].metadata`, which saves a dependency on Google's .proto files. */
function errorInfoMetadata(rpcStatus: Uint8Array): Record<string, string> {
  const text = (message: Uint8Array, number: number) => new TextDecoder().decode(fields(message, number)[0]);
  return Object.fromEntries(
    fields(rpcStatus, 3)
      .filter((any) => text(any, 1).endsWith('/google.rpc.ErrorInfo'))
      .flatMap((any) => fields(any, 2))
      .flatMap((info) => fields(info, 3))
      .map((entry) => [text(entry, 1), text(entry, 2)]),
  );
}

function fields(message: Uint8Array, number: number): Uint8Array[] {
  const values = [];
  for (const reader = new BinaryReader(message); reader.pos < reader.len;) {
    const [field, type] = reader.tag();
    if (field === number && type === WireType.LengthDelimited) values.push(reader.bytes());
    else reader.skip(type, field);
  }
  return values;
}
