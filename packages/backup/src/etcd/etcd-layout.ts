// How etcd keeps its data in bbolt (etcd-io/etcd, server/storage/schema). Numbers in keys and in plain values are
// big-endian.

export const bucketNames = {
  /** Revision keys to `mvccpb.KeyValue`. A deletion's value has only the key. */
  key: 'key',
  meta: 'meta',
  /** Ids of 8 bytes to protobuf: 1 id, 2 TTL, 3 remaining TTL (0 without a lease checkpoint). */
  lease: 'lease',
  auth: 'auth',
  /** Names to `authpb.User`. */
  users: 'authUsers',
  /** Names to `authpb.Role`. */
  roles: 'authRoles',
  // A restore makes the rest anew.
  alarm: 'alarm',
  cluster: 'cluster',
  members: 'members',
  removedMembers: 'members_removed',
} as const;

/** The keys of the bucket `meta`. */
export const metaKeys = {
  /** A revision key. It is above the finished one while a compaction is half done. */
  scheduledCompaction: 'scheduledCompactRev',
  finishedCompaction: 'finishedCompactRev',
  /** 8 bytes: the last entry of etcd's log that the database has. */
  consistentIndex: 'consistent_index',
  term: 'term',
  /** Text such as `3.6.0`. etcd 3.4 and 3.5 write none. */
  storageVersion: 'storageVersion',
} as const;

/** The keys of the bucket `auth`, with values of 1 and of 8 bytes. */
export const authKeys = { enabled: 'authEnabled', revision: 'authRevision' } as const;

/** A key of the bucket `key`: the revision, `_`, the position in the revision, and `t` if the row is a deletion. */
export const revisionKey = {
  bytes: 17,
  separatorAt: 8,
  positionAt: 9,
  separator: 0x5f,
  deletionMark: 0x74,
} as const;
