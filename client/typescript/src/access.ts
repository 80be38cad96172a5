import { AclOperationType, AclPatternType, AclPermissionType, AclResourceType } from './gen/balsa/v1/security_pb.js';
import type { AclEntry } from './gen/balsa/v1/security_pb.js';
import { checkTypes, oneOf } from './options.js';

type Name<Enum> = Exclude<keyof Enum, 'UNSPECIFIED' | number>;

/** Allows or denies one operation. See docs/reference/access-control.md. */
export interface Acl {
  /** `User:NAME`, or `User:*` for all. */
  principal: string;
  operation: Name<typeof AclOperationType>;
  resourceType: Name<typeof AclResourceType>;
  /** A name or prefix, or `*` for all in a literal ACL. An ACL on the cluster needs none. */
  resourceName?: string;
  /** Default: `LITERAL`. */
  patternType?: Name<typeof AclPatternType>;
  /** Default: `ALLOW`. */
  permission?: Name<typeof AclPermissionType>;
  /** The client's IP address. Default: `*`. */
  host?: string;
}

/** The record bytes per second that a principal may exchange with each broker, from 1,024. */
export interface Quota {
  produceBytesPerSecond?: number | undefined;
  fetchBytesPerSecond?: number | undefined;
}

export function aclToWire(acl: Acl) {
  checkTypes(
    acl,
    {
      principal: 'string',
      operation: 'string',
      resourceType: 'string',
      resourceName: 'string',
      patternType: 'string',
      permission: 'string',
      host: 'string',
    },
    'a field of an ACL',
  );
  const { principal, host = '*', resourceName = '' } = acl;
  // In a request to delete, an empty field would match every ACL.
  if (!principal || !host || (!resourceName && acl.resourceType !== 'CLUSTER')) {
    throw new TypeError('An ACL needs a principal, a host and, unless it is on the cluster, a resourceName');
  }
  return {
    principal,
    host,
    resourceName,
    operation: numberOf('operation', AclOperationType, acl.operation),
    resourceType: numberOf('resourceType', AclResourceType, acl.resourceType),
    patternType: numberOf('patternType', AclPatternType, acl.patternType ?? 'LITERAL'),
    permission: numberOf('permission', AclPermissionType, acl.permission ?? 'ALLOW'),
  };
}

export function aclFromWire(entry: AclEntry): Required<Acl> {
  return {
    principal: entry.principal,
    operation: AclOperationType[entry.operation],
    resourceType: AclResourceType[entry.resourceType],
    resourceName: entry.resourceType === AclResourceType.CLUSTER ? '' : entry.resourceName,
    patternType: AclPatternType[entry.patternType],
    permission: AclPermissionType[entry.permission],
    host: entry.host,
  } as Required<Acl>;
}

function numberOf(field: string, values: Record<string, string | number>, name: string): number {
  const names = Object.keys(values).filter((key) => typeof values[key] === 'number' && values[key] > 0);
  return values[oneOf(field, name, names)] as number;
}
