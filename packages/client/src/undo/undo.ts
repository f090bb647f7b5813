import { ChangeList, type Changes } from './change-list.ts';
import { ChangeWriter, type WriteLog } from './change-writer.ts';
import { type Cluster, revisionOf } from './entries.ts';
import type { KeptPlan, UndoJournal } from './journal.ts';
import { type TargetStateSource, pastInHistory } from './target-state.ts';
import { findPlans, makePlan, type OnProgress, type Preview, type UndoRequest } from './plan.ts';

type Parts = {
  readonly cluster: Cluster;
  readonly journal: UndoJournal;
  readonly request: UndoRequest;
  /** The paths of the unfinished plans that this undo reverts. */
  readonly reverted: readonly string[];
};

const ignore: OnProgress = () => undefined;

/**
 * Restores the keys with a prefix to an earlier state. Unless the undo fits in one transaction, its plan is in the
 * journal from before the first write until after the last. Methods reject with a QuorateError or an UndoError.
 */
export class Undo implements AsyncDisposable {
  /** For a resumed undo, `difference` covers the whole plan. */
  readonly preview: Preview;
  readonly isResumed: boolean;
  /** The changes that remain. */
  readonly changes: Changes;
  readonly writer: ChangeWriter;
  isAtomic = false;
  /** The plan, while it is in the journal. */
  kept: KeptPlan | null;
  /** The revision to go back to in order to revert this undo, including its earlier runs. */
  startRevision: number;
  readonly #parts: Parts;
  readonly #plan: ChangeList | KeptPlan;

  /**
   * If the request matches an unfinished undo, opens that undo and finds its conflicts. Otherwise plans a new undo.
   * Changes nothing.
   */
  static async prepare(
    cluster: Cluster,
    journal: UndoJournal,
    request: UndoRequest,
    source: TargetStateSource,
    onProgress = ignore,
  ): Promise<Undo> {
    const { resumed, reverted } = await findPlans(cluster, journal, request);
    const parts = { cluster, journal, request, reverted };
    let undo: Undo;
    if (resumed === null) {
      const { preview, changes } = await makePlan(cluster, journal, request, source, onProgress);
      undo = new Undo(parts, preview, changes);
    } else {
      const presentRevision = await revisionOf(cluster, request.prefix);
      const plan = await journal.open(resumed);
      const { past, difference } = plan.header;
      undo = new Undo(parts, { past, presentRevision, difference: { ...difference, shown: [] } }, plan);
    }
    try {
      undo.isAtomic = (await undo.writer.fitsOneTransaction()) && !undo.isResumed;
      if (undo.isResumed) await undo.#check(onProgress);
      return undo;
    } catch (error) {
      await undo[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(parts: Parts, preview: Preview, plan: ChangeList | KeptPlan) {
    this.#parts = parts;
    this.#plan = plan;
    this.preview = preview;
    this.kept = plan instanceof ChangeList ? null : plan;
    this.isResumed = this.kept !== null;
    this.changes = plan instanceof ChangeList ? plan : plan.changesFrom(plan.progress.position);
    this.startRevision = this.kept?.header.startRevision ?? preview.presentRevision;
    const log: WriteLog = {
      keep: () => this.#keep(),
      record: async (progress) => this.kept?.record(progress),
    };
    this.writer = new ChangeWriter(parts.cluster, this.changes, log, this.isResumed);
  }

  /** Resolves to false if the undo has stopped at a conflict. A resumed undo always skips conflicts. */
  async write(skipsConflicts: boolean, onProgress = ignore): Promise<boolean> {
    const { cluster, journal, request, reverted } = this.#parts;
    const { writer, preview } = this;
    const skips = skipsConflicts || this.isResumed;
    if (!this.isAtomic) {
      await this.#keep();
      // A conflict that exists already should not stop the undo halfway.
      const { leases, ttls } = preview.difference;
      const mayConflict = this.startRevision !== preview.presentRevision || leases.kept > (ttls?.kept ?? 0);
      if (mayConflict && !skips) await this.#check(onProgress);
    }
    if (skips || writer.conflictCount === 0) {
      await writer.write(skips, (keys) => onProgress('wrote', keys, this.changes.count));
    }
    if (skips || writer.conflictCount === 0) {
      await this.#discard();
      for (const path of reverted) await journal.remove(path);
      return true;
    }
    if (writer.written > 0) return false;
    // Another run of this undo needs the same file.
    if (this.kept !== null && (await writer.isHalfMade())) return false;
    // Nothing was written, so let the next run make a new preview. Keep the plan only if the target revision has been
    // compacted.
    const { past } = preview;
    const isLost = past.source === 'history' && (await pastInHistory(cluster, request.prefix, past)) === null;
    await (isLost ? this.#keep() : this.#discard());
    return false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#plan[Symbol.asyncDispose]();
    await this.kept?.[Symbol.asyncDispose]();
  }

  #check(onProgress: OnProgress): Promise<void> {
    return this.writer.check((keys) => onProgress('checked', keys, this.changes.count));
  }

  async #keep(): Promise<void> {
    if (this.kept !== null || !(this.#plan instanceof ChangeList)) return;
    const { cluster, journal, request } = this.#parts;
    const { prefix, to, makePermanent, newTtlSeconds, includesJobs, includesLeased = false } = request;
    const { shown: _, ...difference } = this.preview.difference;
    this.startRevision = await revisionOf(cluster, prefix);
    const header = {
      past: this.preview.past,
      askedText: 'atMs' in to ? (to.text ?? null) : null,
      rules: { makePermanent, newTtlSeconds, includesJobs, includesLeased },
      startRevision: this.startRevision,
      difference,
    };
    this.kept = await journal.keep(request, header, this.#plan);
  }

  async #discard(): Promise<void> {
    if (this.kept === null) return;
    await this.kept[Symbol.asyncDispose]();
    await this.#parts.journal.remove(this.kept.path);
    this.kept = null;
  }
}
