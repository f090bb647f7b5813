import assert from 'node:assert/strict';
import { type CommandOutcome, decodeCommand } from '../commands/command.ts';
import type { ApplyResult, StoreEntry } from '../commands/store-entry.ts';
import { Reader } from '../reads/reader.ts';
import { readAtOnce, type SlicedRead } from '../sliced-read.ts';
import type { AnswerReceiver } from './command-answer.ts';
import { deletionSize } from './deletion-size.ts';
import { Executor, type StoreTables } from './executor.ts';

/** The most memory for the answers of one slice. */
const answersMaxBytes = 128 * 1024 * 1024;

type EntryId = { readonly index: number; readonly term: number };

/** An entry that deletes more keys than one slice may. */
type LargeEntry = EntryId &
  Pick<ApplyResult, 'requestId' | 'command'> & {
    readonly execution: SlicedRead<CommandOutcome>;
    readonly revision: number;
  };

/**
 * Executes log entries in their order, a slice at a time. A slice has either whole entries, which together delete few
 * keys, or a part of one *large* entry. Slicing does not change what the entries do, so members may slice differently.
 */
export class EntryRunner {
  readonly executor: Executor;
  readonly #tables: StoreTables;
  #applied: EntryId;
  #large: LargeEntry | null = null;

  constructor(tables: StoreTables, applied: EntryId) {
    this.executor = new Executor(tables);
    this.#tables = tables;
    this.#applied = applied;
  }

  /** The last entry that is applied completely. */
  get applied(): EntryId {
    return this.#applied;
  }

  /** Whether a large entry has begun. The slice that begins it executes none of it. */
  get isWithinEntry(): boolean {
    return this.#large !== null;
  }

  /** Executes the next slice, and returns the results of the commands that it has completed. */
  run(entries: readonly StoreEntry[], receiver: AnswerReceiver): readonly ApplyResult[] {
    if (this.#large !== null) return this.#continue(this.#large);
    const { map, times } = this.#tables;
    const results: ApplyResult[] = [];
    const reader = Reader.live(map, answersMaxBytes);
    let keysLeft = map.sliceKeys;
    for (const { index, term, data, decoded } of entries) {
      if (index <= this.#applied.index) continue;
      assert(index === this.#applied.index + 1, 'entries are applied without a gap');
      if (data !== null) {
        const command = decoded ?? decodeCommand(data);
        const { requestId } = command;
        const { revision } = map;
        const keys = deletionSize(map, command.body, keysLeft);
        const isLarge = keys > keysLeft;
        if (isLarge && results.length > 0) break;
        const isAwaited = receiver.awaits(requestId);
        const execution = this.executor.execute(command, { term, reader, isAwaited, isLarge });
        if (isLarge) {
          this.#large = { index, term, requestId, command, execution, revision };
          break;
        }
        keysLeft -= keys;
        results.push(this.#withEndedLeases({ index, requestId, command, outcome: readAtOnce(execution) }));
        times.applied(index, command.timestampMs, revision, map.revision);
      }
      this.#applied = { index, term };
    }
    return results;
  }

  #continue({ index, term, requestId, command, execution, revision }: LargeEntry): readonly ApplyResult[] {
    const { map, times } = this.#tables;
    map.isPaused = false;
    const step = execution.next();
    if (step.done !== true) {
      map.isPaused = true;
      return [];
    }
    times.applied(index, command.timestampMs, revision, map.revision);
    this.#large = null;
    this.#applied = { index, term };
    return [this.#withEndedLeases({ index, requestId, command, outcome: step.value })];
  }

  #withEndedLeases(result: ApplyResult): ApplyResult {
    const ends = this.#tables.map.leases.takeEnds();
    return ends === null ? result : { ...result, ...ends };
  }
}
