import { crc32 } from '@quorate/storage';
import type { MachineTime } from '../options/renewal-file.ts';

/** Says that the leader of `term` has promised the lease no more than `remainingMs` from the moment `at`. */
export type RenewalRecord = {
  readonly id: bigint;
  readonly term: number;
  readonly remainingMs: number;
  readonly at: MachineTime;
  /** Whether the owner may still run when that leader has stopped. */
  readonly ownerMaySurvive: boolean;
};

/** A power of two, so that no record spans two disk sectors. */
export const recordBytes = 64;
const checksumAt = recordBytes - 4;
/** A power loss can lose the records written within this time. Linux writes its cache back after about 35 seconds. */
const unflushedMaxMs = 60_000;
/** Bun and Deno report the uptime in whole seconds. */
const uptimeStepMs = 1_000;

/** How much of the promised time is certainly over at `now`. Decision 0037 has the argument. */
export function elapsedSince({ at, ownerMaySurvive }: RenewalRecord, now: MachineTime): number {
  const wallMs = Math.max(0, now.wallMs - at.wallMs);
  const runMs =
    now.awakeMs === null || at.awakeMs === null ? now.uptimeMs - at.uptimeMs : now.awakeMs - at.awakeMs;
  // No owner survives a reboot. The clocks show one only if the last boot had run for longer than this one.
  const hasRebooted =
    runMs <= -uptimeStepMs || (at.bootId !== 0 && now.bootId !== 0 && at.bootId !== now.bootId);
  if (ownerMaySurvive && !hasRebooted) return Math.min(wallMs, Math.max(0, runMs));
  // If the machine has booted since the record, a later renewal may have missed the disk.
  return Math.min(wallMs, Math.max(now.uptimeMs, wallMs - unflushedMaxMs));
}

export function encodeRecords(records: readonly RenewalRecord[]): Uint8Array {
  const content = new Uint8Array(records.length * recordBytes);
  for (const [slot, { id, term, remainingMs, at, ownerMaySurvive }] of records.entries()) {
    const start = slot * recordBytes;
    const view = new DataView(content.buffer, start, recordBytes);
    view.setBigUint64(0, id, true);
    view.setFloat64(8, term, true);
    view.setFloat64(16, remainingMs, true);
    view.setFloat64(24, at.wallMs, true);
    view.setFloat64(32, at.uptimeMs, true);
    view.setFloat64(40, at.awakeMs ?? -1, true);
    view.setUint8(48, Number(ownerMaySurvive));
    view.setUint32(52, at.bootId, true);
    view.setUint32(checksumAt, crc32(content.subarray(start, start + checksumAt)), true);
  }
  return content;
}

/** Skips free slots, and records that are torn or damaged. */
export function* decodeRecords(content: Uint8Array): Generator<RenewalRecord> {
  for (let start = 0; start + recordBytes <= content.length; start += recordBytes) {
    const view = new DataView(content.buffer, content.byteOffset + start, recordBytes);
    if (view.getUint32(checksumAt, true) !== crc32(content.subarray(start, start + checksumAt))) continue;
    const awakeMs = view.getFloat64(40, true);
    yield {
      id: view.getBigUint64(0, true),
      term: view.getFloat64(8, true),
      remainingMs: view.getFloat64(16, true),
      at: {
        wallMs: view.getFloat64(24, true),
        uptimeMs: view.getFloat64(32, true),
        awakeMs: awakeMs < 0 ? null : awakeMs,
        bootId: view.getUint32(52, true),
      },
      ownerMaySurvive: view.getUint8(48) === 1,
    };
  }
}
