import { isDeepStrictEqual } from 'node:util';
import type { Violation } from '../cluster/run-observer.ts';
import { toText } from '../workload/requests.ts';
import {
  accountPrefix,
  dutyMax,
  dutyPrefix,
  electionName,
  markPrefix,
  servicePrefix,
  type TransactionCall,
  type TransactionRead,
  type TransactionRun,
} from '../workload/transaction-record.ts';
import type { WatchTruth } from './watch-truth.ts';

type Entry = { readonly key: string; readonly value: string; readonly createRevision: number };

/** The keys of the namespace in their order, from a revision until the next state. */
export type NamespaceState = { readonly revision: number; readonly entries: readonly Entry[] };

/** Every state that the namespace has had, beginning with the empty one. */
export function statesOfNamespace(truth: WatchTruth): readonly NamespaceState[] {
  const states: NamespaceState[] = [{ revision: 0, entries: [] }];
  const entries = new Map<string, Entry>();
  const events = truth.events.filter(({ key }) => key.startsWith(servicePrefix));
  for (const [revision, changes] of Map.groupBy(events, (event) => event.revision)) {
    for (const change of changes) {
      const key = change.key.slice(servicePrefix.length);
      const put = truth.versionsOf(change.key).find(({ modRevision }) => modRevision === revision);
      if (put === undefined) entries.delete(key);
      else entries.set(key, { key, value: toText(put.value), createRevision: put.createRevision });
    }
    states.push({
      revision,
      entries: [...entries.values()].sort((one, other) => (one.key < other.key ? -1 : 1)),
    });
  }
  return states;
}

/**
 * Checks that transactions are strictly serializable and take effect once. Each run has read one state, which is not older than
 * its call. A run that commits has read the state just before its commit, and its guard was the leader's in that state.
 */
export function checkTransactions(
  calls: readonly TransactionCall[],
  states: readonly NamespaceState[],
  revisionsOf: (mark: string) => readonly number[],
): Violation | null {
  for (const call of calls) {
    const commits = call.runs.flatMap((run) => revisionsOf(run.mark).map((revision) => ({ run, revision })));
    const wrong =
      checkOnce(call, commits) ??
      checkSnapshots(call, states) ??
      commits.map((commit) => checkCommit(call, commit, states)).find((violation) => violation !== null);
    if (wrong !== undefined) return wrong;
  }
  return checkInvariants(states);
}

/** The revisions at which each mark was written. */
export function marksOf(truth: WatchTruth): (mark: string) => readonly number[] {
  const keys = new Set(
    truth.events.map(({ key }) => key).filter((key) => key.startsWith(servicePrefix + markPrefix)),
  );
  const puts = Map.groupBy(
    [...keys].flatMap((key) => truth.versionsOf(key)),
    ({ value }) => toText(value),
  );
  return (mark) => puts.get(mark)?.map(({ modRevision }) => modRevision) ?? [];
}

type Commit = { readonly run: TransactionRun; readonly revision: number };

function checkOnce(
  { what, outcome, isReadOnly }: TransactionCall,
  commits: readonly Commit[],
): Violation | null {
  const expected = outcome === 'none' || isReadOnly ? [] : [outcome];
  const runs = commits.map(({ run }) => run);
  if (outcome === 'unknown' ? runs.length <= 1 : isDeepStrictEqual(runs, expected)) return null;
  const end = typeof outcome === 'string' ? `the outcome ${outcome}` : `the result of run ${outcome.mark}`;
  const made = commits.map(({ run, revision }) => `run ${run.mark} at revision ${revision}`).join(' and ');
  return {
    property: 'transaction-once',
    explanation: `${what} ended with ${end}, and committed ${made || 'nothing'}`,
  };
}

function checkSnapshots(call: TransactionCall, states: readonly NamespaceState[]): Violation | null {
  const since = states.slice(states.findLastIndex(({ revision }) => revision <= call.sinceRevision));
  const torn = call.runs.find(
    ({ reads }) => !since.some((state) => reads.every((read) => isTrue(read, state))),
  );
  if (torn === undefined) return null;
  return {
    property: 'transaction-snapshot',
    explanation: `${call.what} read ${JSON.stringify(torn.reads)}, which is no state from revision ${call.sinceRevision} on`,
  };
}

function checkCommit(
  { what, token }: TransactionCall,
  { run, revision }: Commit,
  states: readonly NamespaceState[],
): Violation | null {
  const before = states.findLast((state) => state.revision < revision) ?? { revision: 0, entries: [] };
  const stale = run.reads.find((read) => !isTrue(read, before));
  if (stale !== undefined) {
    const found = JSON.stringify(shown(stale.target, before));
    return {
      property: 'serializability',
      explanation: `${what} read ${JSON.stringify(stale)}, but committed at revision ${revision} on ${found}`,
    };
  }
  const leader = Math.min(...below(`${electionName}/`, before).map(({ createRevision }) => createRevision));
  if (token === null || token === leader) return null;
  return {
    property: 'former-leader',
    explanation: `${what} committed at revision ${revision} with the token ${token}, but ${leader === Infinity ? 'nobody led' : `the leader had ${leader}`}`,
  };
}

function checkInvariants(states: readonly NamespaceState[]): Violation | null {
  let dutyMin = 0;
  for (const state of states) {
    const sum = below(accountPrefix, state).reduce((total, { value }) => total + Number(value), 0);
    const onDuty = below(dutyPrefix, state).length;
    if (sum !== 0 || onDuty < dutyMin || onDuty > dutyMax) {
      return {
        property: 'transaction-invariant',
        explanation: `at revision ${state.revision} the accounts have the sum ${sum}, and ${onDuty} are on duty`,
      };
    }
    dutyMin = Math.min(1, onDuty);
  }
  return null;
}

function isTrue({ target, seen }: TransactionRead, state: NamespaceState): boolean {
  return shown(target, state).join() === seen.join();
}

function shown(target: TransactionRead['target'], state: NamespaceState): readonly string[] {
  const entries =
    'key' in target ? state.entries.filter(({ key }) => key === target.key) : below(target.prefix, state);
  return entries.map(({ key, value }) => `${key}=${value}`);
}

function below(prefix: string, { entries }: NamespaceState): readonly Entry[] {
  return entries.filter(({ key }) => key.startsWith(prefix));
}
