import { createHash } from 'node:crypto';
import { type Configuration, type MemberAddress, type MemberId, toMemberId } from '@quorate/raft';
import type { InitialMember } from './initial-members.ts';

/** The ids of a cluster and of its initial members. */
export type ClusterIdentity = {
  readonly clusterId: bigint;
  /** Sorted by id. */
  readonly members: readonly MemberAddress[];
};

/**
 * Derives the ids of a new cluster and its members from their names, their peer URLs and the token. All initial
 * members have the same configuration, so they get the same ids without communication, and the first handshake detects
 * a member with another configuration. The order of `initialMembers` does not matter.
 */
export function clusterIdentity(token: string, initialMembers: readonly InitialMember[]): ClusterIdentity {
  const members = initialMembers
    .map(({ name, peerUrl }): MemberAddress => {
      return { id: toMemberId(identifier(['member', token, name, peerUrl])), name, peerUrls: [peerUrl] };
    })
    .sort((left, right) => (left.id < right.id ? -1 : 1));
  const clusterId = identifier(['cluster', token, ...members.map((member) => member.id.toString(16))]);
  return { clusterId, members };
}

/** The first log entry of every initial member. */
export function bootstrapConfiguration(members: readonly MemberAddress[]): Configuration {
  const voters: readonly MemberId[] = members.map((member) => member.id);
  return { voters, outgoingVoters: [], learners: [], learnersNext: [], addresses: members };
}

/**
 * The id of a cluster that starts with the content of a snapshot. It differs from the id of an empty cluster with the
 * same members, so the first handshake detects a member that was started without the snapshot.
 */
export function restoredClusterId(clusterId: bigint, digest: string, bumpRevision: number): bigint {
  return identifier(['restored', clusterId.toString(16), digest, String(bumpRevision)]);
}

/** The hash of the cluster token. Members send it to a joining member instead of the token itself. */
export function tokenHashOf(token: string): bigint {
  return identifier(['token', token]);
}

/**
 * Hashes a list of texts to a 64-bit number other than 0. The length of each text is hashed, too, so that different
 * lists give different input.
 */
function identifier(parts: readonly string[]): bigint {
  const hash = createHash('sha256').update('quorate identity 1\n');
  for (const part of parts) hash.update(`${Buffer.byteLength(part)}:${part}\n`);
  const value = hash.digest().readBigUInt64BE(0);
  return value === 0n ? 1n : value;
}
