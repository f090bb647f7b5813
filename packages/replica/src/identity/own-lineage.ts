import { encodeCommand, extendLineage, lineageOf, termStartIn, thisMember, versionOfKind } from '@quorate/kv';
import type { Lineage, TermStart } from '@quorate/protocol';
import { type Entry, type LogIndex, type RaftCore, type Term, toLogIndex } from '@quorate/raft';
import type { ReplicaOptions } from '../options/replica-options.ts';
import { randomId } from '../random-id.ts';

type Parts = Pick<ReplicaOptions, 'data' | 'store' | 'log' | 'random'>;

const unknown: Lineage = { starts: [], isPartial: true };

/** Tracks the term starts that this member has, in its state machine and in the unapplied rest of its log. */
export class OwnLineage {
  readonly #parts: Parts;
  #current: Lineage = unknown;
  /** The part of the lineage that the state machine holds. */
  #applied: Lineage = unknown;
  /** The term of the last entry that was looked at. Only the first entry of a term can be a start. */
  #lastTerm = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The same object until something changes. */
  get current(): Lineage {
    return this.#current;
  }

  /** Reads the starts that are not applied yet. Rejects with a StorageError. */
  async readLog(): Promise<void> {
    const { store, log } = this.#parts;
    // A state machine that is incomplete or ends before the log begins must still be restored from a snapshot.
    const joinsLog = !store.isIncomplete && store.appliedIndex + 1 >= log.firstIndex;
    const entries: Entry[] = [];
    for (const { firstIndex } of log.recovered.terms) {
      if (!joinsLog || firstIndex > store.appliedIndex)
        entries.push(...(await log.read(firstIndex, firstIndex, 1)));
    }
    this.#rebuild(
      joinsLog ? lineageOf(store) : unknown,
      entries.flatMap((entry) => startIn(entry) ?? []),
    );
  }

  /** The state machine is restored, maybe from a snapshot that has replaced the log. */
  installed(core: RaftCore): void {
    const { store } = this.#parts;
    const isInLog = ({ index, term }: TermStart): boolean =>
      index > store.appliedIndex && core.termAt(toLogIndex(index)) === term;
    this.#rebuild(lineageOf(store), this.#current.starts.filter(isInLog));
  }

  /** Takes over the revisions that the state machine has added to the starts. */
  ticked(core: RaftCore): void {
    const { store } = this.#parts;
    if (core.state.installing === null && lineageOf(store) !== this.#applied) this.installed(core);
  }

  /** Called with appended entries, which overwrite the log from their first index on. */
  appended(entries: readonly Entry[]): void {
    const firstIndex = entries[0]?.index ?? Infinity;
    const { starts, isPartial } = this.#current;
    if (firstIndex <= (starts.at(-1)?.index ?? 0))
      this.#current = { starts: starts.filter(({ index }) => index < firstIndex), isPartial };
    if ((entries.at(-1)?.term ?? this.#lastTerm) === this.#lastTerm) return;
    for (const entry of entries) {
      const start = entry.term === this.#lastTerm ? null : startIn(entry);
      if (start !== null) this.#current = extendLineage(this.#current, start);
      this.#lastTerm = entry.term;
    }
  }

  /**
   * The command with which this member begins its term as the leader. Null unless the member knows that the cluster
   * version allows the command. It may know that without having replayed the version raise since its start.
   */
  firstCommand(term: Term, index: LogIndex): Uint8Array | null {
    const { store, data, random } = this.#parts;
    const version = Math.max(store.versions.formatVersion, data.directory.formatVersion);
    if (version < versionOfKind.startTerm && this.#current.starts.length === 0) return null;
    const body = { $case: 'startTerm', startTerm: { id: randomId(random), term, index } } as const;
    return encodeCommand({ requestId: undefined, body, author: thisMember });
  }

  #rebuild(applied: Lineage, logged: readonly TermStart[]): void {
    this.#applied = applied;
    this.#current = logged.reduce(extendLineage, applied);
  }
}

function startIn(entry: Entry): TermStart | null {
  return entry.kind === 'command' ? termStartIn(entry.data) : null;
}
