import type { ChangeList } from './change-list.ts';
import { type Difference, type DifferenceOptions, findDifference } from './difference.ts';
import { type Cluster, entriesOf, hasCode, type Pair, pagesAt, pairsOf, revisionOf } from './entries.ts';
import type { KeptPlan, UndoJournal } from './journal.ts';
import type { TargetState, TargetDescription, TargetStateSource } from './target-state.ts';
import { TargetLeases } from './target-leases.ts';
import { UndoError } from './undo-error.ts';

export type UndoRequest = DifferenceOptions & {
  /** Empty for all keys. */
  readonly prefix: Uint8Array;
  /** `text` is the time as the user wrote it. */
  readonly to: { readonly revision: number } | { readonly atMs: number; readonly text?: string };
  /** Names the cluster or backup chain that has the target state. Empty for the cluster's own history. */
  readonly origin: string;
};

/** The callback may throw to stop the undo. */
export type OnProgress = (step: 'compared' | 'checked' | 'wrote', keys: number, total: number) => void;

/** What an undo would do. */
export type Preview = {
  readonly past: TargetDescription;
  readonly presentRevision: number;
  readonly difference: Difference;
};

const attemptsMax = 4;
/**
 * Within this time, repeating a relative time such as `10m ago` resumes the unfinished undo. Later, the request is more
 * likely about another mistake.
 */
const repetitionMaxMs = 60 * 60 * 1000;

/**
 * Compares the current keys under the prefix with the target state. Starts again if a compaction interferes. The caller
 * closes `changes`.
 */
export async function makePlan(
  cluster: Cluster,
  journal: UndoJournal,
  request: UndoRequest,
  source: TargetStateSource,
  onProgress: OnProgress,
): Promise<{ preview: Preview; changes: ChangeList }> {
  for (let attempt = 1; ; attempt += 1) {
    const changes = journal.newChanges();
    try {
      return { preview: await compare(cluster, await source.open(), request, changes, onProgress), changes };
    } catch (error) {
      await changes[Symbol.asyncDispose]();
      if (!hasCode(error, 'compacted') || attempt === attemptsMax) throw error;
    }
  }
}

async function compare(
  cluster: Cluster,
  past: TargetState,
  request: UndoRequest,
  changes: ChangeList,
  onProgress: OnProgress,
): Promise<Preview> {
  const { prefix } = request;
  const { revision, count } = await cluster.client.rangePage(
    { prefix },
    { ...cluster.call, countOnly: true },
  );
  async function* pairs(): AsyncGenerator<Pair, void> {
    let seen = 0;
    const presents = entriesOf(pagesAt(cluster, revision), prefix);
    for await (const pair of pairsOf(entriesOf(past.read, prefix), presents)) {
      past.check?.(pair);
      seen += 1;
      if (seen % 1_000 === 0) onProgress('compared', seen, Math.max(seen, count, past.count));
      yield pair;
    }
  }
  const difference = await findDifference(new TargetLeases(cluster, past), pairs(), changes, request);
  return { past: past.description, presentRevision: revision, difference };
}

/** Finds the path of the unfinished plan that a request resumes, or else the paths of the plans that it reverts. */
export async function findPlans(
  cluster: Cluster,
  journal: UndoJournal,
  request: UndoRequest,
): Promise<{ resumed: string | null; reverted: string[] }> {
  const { to } = request;
  const reverted: string[] = [];
  let doubt: UndoError | null = null;
  for (const { path, revision, isInScope } of await journal.list(request)) {
    if (!isInScope) continue;
    await using plan = await journal.open(path);
    if (!(await isOfThisTimeline(cluster, request.prefix, plan))) continue;
    if (isMeant(plan, to)) {
      if (hasOtherRules(request, plan)) throw new UndoError({ code: 'other-options', revision });
      return { resumed: path, reverted: [] };
    }
    if ('atMs' in to) doubt = new UndoError({ code: 'other-time', revision });
    else if (to.revision === plan.header.startRevision) reverted.push(path);
  }
  if (doubt !== null) throw doubt;
  return { resumed: null, reverted };
}

function isMeant({ header: { past, askedText } }: KeptPlan, to: UndoRequest['to']): boolean {
  if ('revision' in to) return to.revision === past.revision;
  if (past.askedMs === null) return false;
  return Math.abs(to.atMs - past.askedMs) <= (to.text === askedText ? repetitionMaxMs : 0);
}

/** Whether the request asks for more than the plan does, or does not allow the plan's changes of leased keys. */
function hasOtherRules(request: UndoRequest, { header: { rules } }: KeptPlan): boolean {
  return (
    (request.includesLeased === true) !== (rules.includesLeased === true) ||
    (request.makePermanent && !rules.makePermanent) ||
    (request.includesJobs && !rules.includesJobs) ||
    (request.newTtlSeconds !== 0 && request.newTtlSeconds !== rules.newTtlSeconds)
  );
}

/**
 * Whether the cluster has the plan's last write. A cluster that was bootstrapped again has the same id, but not that
 * write.
 */
async function isOfThisTimeline(cluster: Cluster, prefix: Uint8Array, plan: KeptPlan): Promise<boolean> {
  const { position, revision } = plan.progress;
  if ((await revisionOf(cluster, prefix)) < revision) return false;
  if (position === 0) return true;
  for await (const { key, value } of plan.changesFrom(position - 1)) {
    try {
      const entry = await cluster.client.get(key, { ...cluster.call, revision });
      if (value === null) return entry === null;
      return entry?.modRevision === revision && Buffer.compare(entry.value, value) === 0;
    } catch (error) {
      if (!hasCode(error, 'compacted')) throw error;
      break;
    }
  }
  return true;
}
