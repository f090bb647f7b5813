/** Says that a member of a cluster has a list and a token which would found a cluster with another id (FORMAT.md, "Founders"). */
export type FoundersRecord = { readonly foundersId: bigint; readonly clusterId: bigint };

const pattern = /^founders\/([0-9a-f]{1,16})-([0-9a-f]{1,16})\.founders$/;

export function foundersPrefix(foundersId: bigint): string {
  return `founders/${foundersId.toString(16)}-`;
}

export function foundersRecordName({ foundersId, clusterId }: FoundersRecord): string {
  return `${foundersPrefix(foundersId)}${clusterId.toString(16)}.founders`;
}

/** Returns null for the name of another object. */
export function parseFoundersRecord(name: string): FoundersRecord | null {
  const [, founders, cluster] = pattern.exec(name) ?? [];
  if (cluster === undefined) return null;
  return { foundersId: BigInt(`0x${founders}`), clusterId: BigInt(`0x${cluster}`) };
}
