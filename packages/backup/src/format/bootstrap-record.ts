/**
 * Says that a member of a cluster has a list and a token which would bootstrap a cluster with another id (FORMAT.md, "Bootstrap
 * records").
 */
export type BootstrapRecord = { readonly bootstrapId: bigint; readonly clusterId: bigint };

const pattern = /^founders\/([0-9a-f]{1,16})-([0-9a-f]{1,16})\.founders$/;

export function bootstrapRecordPrefix(bootstrapId: bigint): string {
  return `founders/${bootstrapId.toString(16)}-`;
}

export function bootstrapRecordName({ bootstrapId, clusterId }: BootstrapRecord): string {
  return `${bootstrapRecordPrefix(bootstrapId)}${clusterId.toString(16)}.founders`;
}

/** Returns null for the name of another object. */
export function parseBootstrapRecord(name: string): BootstrapRecord | null {
  const [, bootstrap, cluster] = pattern.exec(name) ?? [];
  if (cluster === undefined) return null;
  return { bootstrapId: BigInt(`0x${bootstrap}`), clusterId: BigInt(`0x${cluster}`) };
}
