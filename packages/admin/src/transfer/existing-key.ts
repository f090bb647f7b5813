import { isNamedAfterLease } from '@quorate/text';
import type { WallClockLease } from './expiry-reader.ts';
import { type LineExpiry, secondsLeft } from './line-expiry.ts';

/** A key that the cluster has, and the line of a file for it. */
export type ExistingKey = {
  /** One character for each byte. */
  readonly key: string;
  /** The key's present lease, or 0. */
  readonly lease: bigint;
  readonly hasSameValue: boolean;
  /** What the line says. Null for a permanent key. */
  readonly expiry: LineExpiry | null;
};

/** `held` is a key that differs, but belongs to a lease that a program may be renewing. A write would take it from that program. */
export type Comparison = 'same' | 'different' | 'held';

/** The client takes no longer TTL. That is 68 years. */
export const importedTtlMaxSeconds = 2_147_483_647;
/** The export, the import and the comparison each round to a second. */
const toleranceMs = 3_000;
/** An import takes its own duration off a TTL, so an earlier one may have granted only this share of it. */
const grantedShareMin = 0.9;

/** The leases that `compareExisting` needs for these keys. */
export function leasesToCompare(keys: readonly ExistingKey[]): readonly bigint[] {
  return keys
    .filter(({ expiry, hasSameValue }) => expiry !== null && (hasSameValue || expiry.isLeased))
    .map(({ lease }) => lease);
}

/** Compares value and expiry, for an import that begins at the cluster's time `startMs`. */
export function compareExisting(
  existing: ExistingKey,
  leases: ReadonlyMap<bigint, WallClockLease>,
  startMs: number,
): Comparison {
  const { lease, hasSameValue, expiry } = existing;
  if (lease === 0n) return hasSameValue && expiry === null ? 'same' : 'different';
  // The files of release 0.3.0 have locks without an expiry or a mark.
  if (expiry === null) return isLockOrRun(existing) ? 'held' : 'different';
  const leaseEnd = leases.get(lease);
  if (leaseEnd === undefined) return 'different';
  if (hasSameValue && hasSameEnd(expiry, leaseEnd, startMs)) return 'same';
  return expiry.isLeased && !leaseEnd.isForKeys ? 'held' : 'different';
}

function hasSameEnd(expiry: LineExpiry, { endMs, grantedSeconds }: WallClockLease, startMs: number): boolean {
  const seconds = secondsLeft(expiry, startMs);
  if (Math.abs(startMs + seconds * 1000 - endMs) <= toleranceMs) return true;
  // If seconds and not the wall-clock time limit the key, each import computes a later end. A second one must not renew the key.
  const limit = Math.min(expiry.ttlSeconds ?? Infinity, importedTtlMaxSeconds);
  const isRelative = (expiry.endMs ?? Infinity) > startMs + limit * 1000 + toleranceMs;
  return isRelative && grantedSeconds <= limit && grantedSeconds >= limit * grantedShareMin;
}

function isLockOrRun({ key, lease }: ExistingKey): boolean {
  return isNamedAfterLease(key, lease) || /schedule\/[^/]+\/running$/.test(key);
}
