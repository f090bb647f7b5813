import { isNamedAfterLease } from '@quorate/text';
import { jobsPrefix } from '../jobs/job-records.ts';
import type { ChangeList } from './change-list.ts';
import type { Entry, Pair } from './entries.ts';
import type { TargetLeases } from './target-leases.ts';

/**
 * What the undo does to a key. The last two leave it as it is.
 *
 * - `skip`: its lease has ended.
 * - `leased`: a granted lease holds it now, or it would come back as an ephemeral key or as a lock on a longer lease.
 */
export type Action = 'create' | 'update' | 'delete' | 'skip' | 'leased';

/** A key of the preview. Long values are cut. */
export type Shown = {
  readonly action: Action;
  readonly key: Uint8Array;
  readonly present: ShownValue | null;
  readonly past: ShownValue | null;
};

export type ShownValue = { readonly start: Uint8Array; readonly bytes: number; readonly lease: bigint };

export type Difference = {
  readonly counts: Record<Action, number>;
  /**
   * Counts of written keys. `kept`: restored with the original lease. `dropped`: restored without the ended lease.
   * `replaced`: given a new TTL instead of the ended lease. `disturbed`: written only because of `includesLeased`.
   */
  readonly leases: { kept: number; dropped: number; replaced: number; disturbed: number };
  /**
   * `kept` counts the keys in `leases.kept` that are restored with their original expiry. `unknown` counts the skipped
   * keys whose TTL may have time left. Absent in a plan of release 0.3.0.
   */
  readonly ttls?: { kept: number; unknown: number };
  /** The keys of scheduled jobs that differ: those left as they are, and those written on request. */
  readonly jobs: { left: number; written: number };
  /** The first keys of each action. */
  readonly shown: Shown[];
};

export type DifferenceOptions = WriteRules & {
  /** The most keys to show of each action. */
  readonly limit: number;
};

export type WriteRules = {
  /** Whether to restore the keys of scheduled jobs too. Finished runs may then be repeated. */
  readonly includesJobs: boolean;
  /** Whether to change keys that a granted lease holds now, and to bring back ephemeral keys. Default false. */
  readonly includesLeased?: boolean;
  /** Whether to restore keys whose lease has ended, without a lease. */
  readonly makePermanent: boolean;
  /** Unless 0, keys whose lease has ended are restored with this TTL. */
  readonly newTtlSeconds: number;
};

const jobKey = new RegExp(`${jobsPrefix}[^/]+/(?:job|requested|running|runs/[\\d:.T-]{23}Z)$`);
const jobValue = /^\{(?:\}|"(?:expression|dueAt|state)":)/;
const shownValueBytes = 256;
/** The limits of a group of keys whose leases are looked up concurrently. */
const group = { keysMax: 128, bytes: 4 * 1024 * 1024 };

/** Adds to `changes` the writes that turn the present into the target state, and describes them. */
export async function findDifference(
  targetLeases: TargetLeases,
  pairs: AsyncIterable<Pair>,
  changes: ChangeList,
  { limit, makePermanent, newTtlSeconds, includesJobs, includesLeased = false }: DifferenceOptions,
): Promise<Difference> {
  const counts = { create: 0, update: 0, delete: 0, skip: 0, leased: 0 };
  const leases = { kept: 0, dropped: 0, replaced: 0, disturbed: 0 };
  const ttls = { kept: 0, unknown: 0 };
  const jobs = { left: 0, written: 0 };
  const shown: Shown[] = [];
  for await (const differing of groupsThatDiffer(pairs)) {
    const fates = await targetLeases.fatesOf(differing.flatMap(({ past }) => past ?? []));
    const presentFates = await targetLeases.fatesOf(differing.flatMap(({ present }) => present ?? []));
    for (const { key, past, present } of differing) {
      const isJob = isOfJob(past) || isOfJob(present);
      if (isJob && !includesJobs) {
        jobs.left += 1;
        continue;
      }
      const fate = fates.get(past?.lease ?? 0n);
      const hasEnded = past !== null && (fate?.kind === 'ended' || fate?.kind === 'unknown');
      const endsAtMs = fate !== undefined && 'endsAtMs' in fate ? fate.endsAtMs : 0;
      const hasOtherLease = past !== null && isBack(past, present, true);
      if (fate?.kind === 'forgotten' && hasOtherLease) continue;
      const lease = hasEnded ? 0n : (past?.lease ?? 0n);
      const ttlSeconds = hasEnded ? newTtlSeconds : 0;
      if (hasEnded && isBack(past, present, ttlSeconds > 0)) continue;
      // A key that becomes held later gets a new revision, so the write's condition protects it.
      const isHeld = presentFates.get(present?.lease ?? 0n)?.kind === 'granted';
      const wasOwned =
        fate?.kind === 'granted' &&
        (fate.isEphemeral || isNamedAfterLease(Buffer.from(key).toString('latin1'), lease));
      const isLeased = isHeld || wasOwned;
      const staysAway = hasEnded && (isHeld || (!makePermanent && newTtlSeconds === 0));
      const action = isLeased && !includesLeased ? 'leased' : staysAway ? 'skip' : actionFor(past, present);
      counts[action] += 1;
      if (counts[action] <= limit) {
        shown.push({ action, key: Uint8Array.from(key), past: toShown(past), present: toShown(present) });
      }
      if (action === 'skip' && fate?.kind === 'unknown' && !hasOtherLease) ttls.unknown += 1;
      if (action === 'skip' || action === 'leased') continue;
      if (isJob) jobs.written += 1;
      if (hasEnded) leases[makePermanent ? 'dropped' : 'replaced'] += 1;
      if (lease !== 0n) leases.kept += 1;
      if (endsAtMs > 0) ttls.kept += 1;
      if (isLeased) leases.disturbed += 1;
      await changes.add({
        key,
        value: past?.value ?? null,
        lease,
        ttlSeconds,
        endsAtMs,
        seenRevision: present?.modRevision ?? 0,
      });
    }
  }
  return { counts, leases, ttls, jobs, shown };
}

async function* groupsThatDiffer(pairs: AsyncIterable<Pair>): AsyncGenerator<Pair[], void> {
  let differing: Pair[] = [];
  let bytes = 0;
  for await (const pair of pairs) {
    const { key, past, present } = pair;
    if (past !== null && present !== null && isSame(past, present)) continue;
    // Copy the entries, because each one keeps the buffer of its whole page alive.
    differing.push({ key: Buffer.from(key), past: copyOf(past), present: copyOf(present) });
    bytes += key.length + (past?.value.length ?? 0) + (present?.value.length ?? 0);
    if (differing.length < group.keysMax && bytes < group.bytes) continue;
    yield differing;
    differing = [];
    bytes = 0;
  }
  yield differing;
}

/**
 * Whether the entry is a key of `JobRecords`. Undoing such a key can repeat a run: by deleting the record of the run,
 * by restoring a request, or by restoring a definition with an earlier `since`.
 */
function isOfJob(entry: Entry | null): boolean {
  // The values of job records are JSON objects.
  if (entry?.value[0] !== 0x7b) return false;
  const start = Buffer.from(entry.key).toString('latin1').search(jobKey);
  // Any prefix can be a namespace. So if the key has a prefix, the value must also begin like a job record.
  return start === 0 || (start > 0 && jobValue.test(Buffer.from(entry.value.subarray(0, 16)).toString()));
}

function copyOf(entry: Entry | null): Entry | null {
  if (entry === null) return null;
  const { key, value, lease, createRevision, modRevision } = entry;
  return { key: Buffer.from(key), value: Buffer.from(value), lease, createRevision, modRevision };
}

/** Whether an earlier run has already restored a key whose lease has ended. */
function isBack(past: Entry, present: Entry | null, hasTtl: boolean): boolean {
  if (present === null || Buffer.compare(past.value, present.value) !== 0) return false;
  return hasTtl === (present.lease !== 0n);
}

function isSame(a: Entry, b: Entry): boolean {
  return a.lease === b.lease && Buffer.compare(a.value, b.value) === 0;
}

function actionFor(past: Entry | null, present: Entry | null): Action {
  if (past === null) return 'delete';
  return present === null ? 'create' : 'update';
}

function toShown(entry: Entry | null): ShownValue | null {
  if (entry === null) return null;
  const { value, lease } = entry;
  return { start: Uint8Array.from(value.subarray(0, shownValueBytes)), bytes: value.length, lease };
}
