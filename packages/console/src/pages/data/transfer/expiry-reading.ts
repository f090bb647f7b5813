import { ExpiryReader, type LeaseEnd, type LeaseSource } from '@quorate/admin/transfer';
import type { Api } from '../../../api/api.ts';
import { counted } from '../../../components/units.ts';
import type { RawEntry } from '../store/key-store.ts';
import { readLease } from '../store/leases.ts';
import { ClusterClock } from './cluster-clock.ts';
import { readRaw } from './examine.ts';

/** Browsers open six connections to a host, and the page needs some for its watches. The other requests wait in the browser. */
const callsAtOnce = 16;

/** Reads when the keys of one export or copy end. */
export function expiryReaderOf(api: Api, signal: AbortSignal): ExpiryReader<RawEntry> {
  return new ExpiryReader<RawEntry>({
    leaseOf: ({ lease }) => BigInt(lease ?? 0),
    ...leaseSourceOf(api, new ClusterClock(api, signal), signal),
    readAgain: (entries) =>
      readRaw(
        api,
        entries.map(({ key }) => key),
        signal,
      ),
  });
}

/** Asks the cluster for its leases. */
export function leaseSourceOf(
  api: Api,
  clock: Pick<LeaseSource, 'dateMs'>,
  signal: AbortSignal,
): LeaseSource {
  return { dateMs: () => clock.dateMs(), readLeases: (ids) => readLeases(api, ids, signal) };
}

/** What the user must know about the keys that a reader has met, as sentences. */
export function notesOn({ counts }: ExpiryReader<RawEntry>): readonly string[] {
  const leased = `${counted(counts.leased, 'key')} of granted leases`;
  const notes = [
    counts.leased > 0 && `Included: ${leased}. Nobody renews a copy, so it expires.`,
    counts.unsettled > 0 &&
      `Left out: ${counted(counts.unsettled, 'key')} whose TTL changed too often to be read.`,
  ];
  return notes.filter((note) => note !== false);
}

async function readLeases(
  api: Api,
  ids: readonly bigint[],
  signal: AbortSignal,
): Promise<ReadonlyMap<bigint, LeaseEnd>> {
  const ends = new Map<bigint, LeaseEnd>();
  const waiting = ids.values();
  const work = async (): Promise<void> => {
    for (const id of waiting) {
      const time = await readLease(api, String(id), signal);
      if (time !== null) ends.set(id, time);
    }
  };
  await Promise.all(Array.from({ length: callsAtOnce }, work));
  return ends;
}
