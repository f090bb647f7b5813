import { staleReportsEntryName } from '../cluster/alarm-table.ts';
import { termsEntryName } from '../cluster/term-table.ts';
import type { Fact, PositionedRecord } from '../engine/engine.ts';
import type { Key } from '../key-range.ts';
import { decodeHeader } from '../mvcc/record.ts';
import { EphemeralLeases, type Revocation } from './ephemeral-leases.ts';
import { SnapshotDecoder } from './snapshot-decoder.ts';
import {
  endChunk,
  type EncodedCounts,
  metadataChunks,
  recordChunks,
  startChunk,
} from './snapshot-encoder.ts';
import { decodeState, encodeState, type StoreState } from '../store-state.ts';
import { defaultRetentionName, logClockName } from '../time/time-table.ts';

/** The metadata that describes the source's cluster and log, and not its data. */
const namesOfSource: ReadonlySet<string> = new Set([
  'alarms',
  staleReportsEntryName,
  termsEntryName,
  logClockName,
]);

/** The counters and totals of a snapshot's content. */
export type SnapshotSummary = Pick<
  StoreState,
  'formatVersion' | 'appliedIndex' | 'appliedTerm' | 'revision' | 'compactedRevision'
> & {
  /** The number of keys at its revision. */
  readonly keys: number;
  /** The number of changes, including older versions and deletions. */
  readonly records: number;
  readonly leases: number;
};

/** How a snapshot's content changes when a new cluster starts with it. */
export type Restoration = {
  /** The index and the term that the restored state records as those of its last applied entry. */
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  /**
   * A number that is added to the revision, so that it is higher than any that a client has seen. Together with
   * `markCompacted`, any but 0 revokes the leases of ephemeral keys. The caller must then wait for their owners.
   */
  readonly bumpRevision: number;
  /** Removes older versions. Clients that watch from an old revision learn that it is compacted. */
  readonly markCompacted: boolean;
  /** Keeps the default retention. A recovery does, because its state is the newest one. */
  readonly keepsRetention?: boolean;
};

/** Reads a snapshot's content and counts it. Rejects with a SnapshotError or an error of `content`. */
export async function summarizeSnapshot(content: AsyncIterable<Uint8Array>): Promise<SnapshotSummary> {
  const { facts, live, records } = await survey(content);
  const { formatVersion, appliedIndex, appliedTerm, revision, compactedRevision } = decodeState(facts);
  const leases = facts.filter(({ name }) => name.startsWith('lease/')).length;
  const keys = live.count;
  return { formatVersion, appliedIndex, appliedTerm, revision, compactedRevision, keys, records, leases };
}

/** Reads a snapshot's content only as far as its revision, which precedes the records. Rejects as `summarizeSnapshot` does. */
export async function revisionOfSnapshot(content: AsyncIterable<Uint8Array>): Promise<number> {
  const decoder = new SnapshotDecoder();
  for await (const chunk of content) {
    const part = decoder.decode(chunk);
    if (part.kind === 'facts' && part.facts.some(({ name }) => name === 'state'))
      return decodeState(part.facts).revision;
  }
  decoder.expectEnd();
  return decodeState([]).revision;
}

/** Says what `restoredContent` revokes with this bump. Rejects as `summarizeSnapshot` does. */
export async function revocationOfSnapshot(
  open: () => AsyncIterable<Uint8Array>,
  bumpRevision: number | undefined,
): Promise<Revocation> {
  const decoder = new SnapshotDecoder();
  const ephemeral = new EphemeralLeases();
  for await (const chunk of bumpRevision === 0 ? [] : open()) {
    const part = decoder.decode(chunk);
    if (part.kind === 'facts') ephemeral.noteMetadata(part.facts);
    if (part.kind !== 'records') continue;
    if (ephemeral.revocation.leases === 0) break;
    ephemeral.noteRecords(part.records);
  }
  return ephemeral.revocation;
}

/**
 * Converts a snapshot's content for a new cluster: it keeps the keys and leases that the bump does not revoke, and
 * removes the data about the old members and the default retention, which would compact what was just restored. It calls
 * `open` twice if older versions are removed. Rejects as `summarizeSnapshot` does.
 */
export async function* restoredContent(
  open: () => AsyncIterable<Uint8Array>,
  restoration: Restoration,
): AsyncGenerator<Uint8Array, void> {
  const ephemeral = new EphemeralLeases();
  const surveyed = restoration.markCompacted
    ? await survey(open(), restoration.bumpRevision > 0 ? ephemeral : null)
    : null;
  const isKept = surveyed?.live.newestVersions(ephemeral.keys.keys()) ?? null;
  const counts: EncodedCounts = { facts: 0, records: 0 };
  const decoder = new SnapshotDecoder();
  for await (const chunk of open()) {
    const part = decoder.decode(chunk);
    if (part.kind === 'start') {
      yield startChunk(part.formatVersion);
      if (surveyed !== null)
        yield* metadataChunks(restoredMetadata(ephemeral.revokedIn(surveyed.facts), restoration), counts);
    } else if (part.kind === 'facts' && surveyed === null) {
      yield* metadataChunks(restoredMetadata(part.facts, restoration), counts);
    } else if (part.kind === 'records') {
      yield* recordChunks(isKept === null ? part.records : part.records.filter(isKept), counts);
    }
  }
  decoder.expectEnd();
  yield endChunk(counts);
}

function restoredMetadata(facts: readonly Fact[], restoration: Restoration): readonly Fact[] {
  return facts
    .filter(({ name }) => !name.startsWith('member/') && !namesOfSource.has(name))
    .filter(({ name }) => name !== defaultRetentionName || restoration.keepsRetention === true)
    .map((fact) => (fact.name === 'state' ? restoredState(fact, restoration) : fact));
}

function restoredState(fact: Fact, restoration: Restoration): Fact {
  const { appliedIndex, appliedTerm, bumpRevision, markCompacted } = restoration;
  const state = decodeState([fact]);
  const revision = state.revision + bumpRevision;
  const compactedRevision = markCompacted ? revision : state.compactedRevision;
  const removedRevision = compactedRevision;
  return encodeState({ ...state, appliedIndex, appliedTerm, revision, compactedRevision, removedRevision });
}

/** Reads a whole snapshot for its metadata, the keys that exist at its end, and the number of its records. */
async function survey(
  content: AsyncIterable<Uint8Array>,
  ephemeral: EphemeralLeases | null = null,
): Promise<{ facts: Fact[]; live: LiveKeys; records: number }> {
  const decoder = new SnapshotDecoder();
  const facts: Fact[] = [];
  const live = new LiveKeys();
  for await (const chunk of content) {
    const part = decoder.decode(chunk);
    if (part.kind === 'records') {
      live.note(part.records);
      ephemeral?.noteRecords(part.records);
    }
    if (part.kind !== 'facts') continue;
    ephemeral?.noteMetadata(part.facts);
    // Copy the entries, because the chunk's memory may be reused.
    for (const fact of part.facts) facts.push({ name: fact.name, content: fact.content.slice() });
  }
  decoder.expectEnd();
  return { facts, live, records: decoder.recordCount };
}

/** The keys that exist after the last record, with the positions of their newest versions. */
class LiveKeys {
  readonly #positions = new Map<Key, number>();

  get count(): number {
    return this.#positions.size;
  }

  note(records: readonly PositionedRecord[]): void {
    for (const { position, header } of records) {
      const { key, version } = decodeHeader(header);
      if (version === 0) this.#positions.delete(key);
      else this.#positions.set(key, position);
    }
  }

  /**
   * Forgets the `removed` keys, and returns a filter for the newest versions of the others. The filter must get all
   * records, in the order of their positions.
   */
  newestVersions(removed: Iterable<Key>): (record: PositionedRecord) => boolean {
    for (const key of removed) this.#positions.delete(key);
    const positions = new Float64Array(this.#positions.values()).sort();
    let next = 0;
    return ({ position }) => {
      if (position !== positions[next]) return false;
      next += 1;
      return true;
    };
  }
}
