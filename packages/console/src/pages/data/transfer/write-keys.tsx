import { type WallClockLease, leasesToCompare, readWallClockLeases } from '@quorate/admin/transfer';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Notice } from '../../../components/notice.tsx';
import { counted } from '../../../components/units.ts';
import { useAttempts } from '../../../components/use-attempts.ts';
import { type Key, shownKey } from '../store/key.ts';
import type { Entry } from '../store/key-store.ts';
import { commit } from '../store/transaction.ts';
import { ForceChoice } from '../workspace/force-choice.tsx';
import type { Workspace } from '../workspace/workspace.ts';
import { ClusterClock } from './cluster-clock.ts';
import { readExisting } from './examine.ts';
import { leaseSourceOf } from './expiry-reading.ts';
import type { Wanted } from './export-format.ts';
import { KeyNames, someKeys } from './preview.tsx';
import { overflowOf, type Quota, readAllQuotas } from './quotas.ts';
import {
  changedKeysOf,
  changesOf,
  conditionsOf,
  existingKeysOf,
  planWrites,
  type Step,
  type WritePlan,
} from './write-plan.ts';

type WriteKeysProps = {
  readonly workspace: Workspace;
  readonly wanted: readonly Wanted[];
  /** The button that starts it, such as "Import". */
  readonly action: string;
  /** Null: no command does the same. */
  readonly command: string | null;
  readonly onClose: () => void;
  /** Called when all is written, with words such as "2 keys: a, b". */
  readonly onDone: (keys: string) => void;
};

/** Those of the wanted keys that exist, their leases, the quotas, and the cluster's time when they were read. */
type Existing = {
  readonly entries: ReadonlyMap<Key, Entry>;
  readonly leases: ReadonlyMap<bigint, WallClockLease>;
  readonly quotas: readonly Quota[];
  readonly dateMs: number;
};

/** Shows what writing many keys would change, and writes them. The last part of a dialog. */
export function WriteKeys(props: WriteKeysProps) {
  const { action, command, onClose } = props;
  const { existing, changed, comparing, examine, ...writing } = useWriting(props);
  const { plan, overwrites, setOverwrites, isForced, setForced, done, written, error, write, stop } = writing;
  const steps = plan?.steps.length ?? 0;
  const overflow = useMemo(() => plan && overflowOf(plan, existing?.quotas ?? []), [plan]);
  // The store may make room by a compaction, which a prefix cannot.
  const mayFit = overflow === null || overflow.quotaPrefix === '';
  return (
    <>
      {plan === null ? (
        comparing.error === null && <p role="status">Comparing with the keys that exist…</p>
      ) : (
        <Plan plan={plan} overwrites={overwrites} onOverwrite={setOverwrites} />
      )}
      {changed !== null && changed.length > 0 && <p>Changed meanwhile: {someKeys(changed)}</p>}
      {changed !== null && overwrites && <ForceChoice isForced={isForced} onChange={setForced} />}
      {written.size > 0 && <p>Written so far: {counted(written.size, 'key')}</p>}
      {command !== null && (
        <CommandBlock title="A similar command, which overwrites without asking" command={command} />
      )}
      <Notice title={written.size === 0 ? 'Nothing was written' : 'It is not complete'} error={error} />
      <Notice title={mayFit ? 'This may not fit' : 'This does not fit'} error={overflow} />
      <Notice title="Cannot compare with the keys that exist" error={comparing.error} />
      {done !== null && steps > 1 && <progress aria-label="Written" max={steps} value={done} />}
      <div class="actions">
        {done === null ? (
          <Button onClick={onClose}>{error === null && written.size === 0 ? 'Cancel' : 'Close'}</Button>
        ) : (
          <Button onClick={stop}>Stop</Button>
        )}
        {(comparing.error !== null || !mayFit) && (
          <Button onClick={() => void examine()}>Compare again</Button>
        )}
        <Button
          kind={overwrites ? 'danger' : 'primary'}
          disabled={plan === null || steps === 0 || done !== null || !mayFit}
          onClick={() => plan !== null && existing !== null && void write(plan, existing)}
        >
          {action} {counted(plan?.written.length ?? 0, 'key')}
        </Button>
      </div>
    </>
  );
}

function useWriting({ workspace, wanted, onClose, onDone }: WriteKeysProps) {
  const comparison = useComparison(workspace, wanted);
  const { existing, running, examine } = comparison;
  const [overwrites, setOverwrites] = useState(false);
  const [done, setDone] = useState<number | null>(null);
  const [error, setError] = useState<Error | null>(null);
  const [isForced, setForced] = useState(false);
  const [written] = useState(() => new Set<Key>());
  const isStopped = useRef(false);
  const plan = useMemo(
    () => existing && planWrites(wanted, existing.entries, overwrites, existing.dateMs, existing.leases),
    [existing, overwrites],
  );
  const write = async ({ steps }: WritePlan, { dateMs }: Existing): Promise<void> => {
    // The wall-clock time is read again, because the dialog may have been open for long.
    const clock = clockFor(workspace, wanted, running.current.signal);
    let conflicting: Step | undefined;
    isStopped.current = false;
    setError(null);
    try {
      for (const [number, step] of steps.entries()) {
        setDone(number);
        const changes = changesOf(step, dateMs, Math.max(0, (await clock.dateMs()) - dateMs));
        if (running.current.signal.aborted) {
          // The dialog was closed, so only the page can tell that a part is written.
          if (written.size > 0) onDone(`only ${counted(written.size, 'key')}, because you closed the dialog`);
          return;
        }
        if (isStopped.current) throw new Error('you have stopped it');
        if ((await commit(workspace.api, conditionsOf(step, isForced), changes)) === null) {
          conflicting = step;
          throw new Error(
            'somebody has changed one of these keys meanwhile. Look at the new numbers and go on',
          );
        }
        for (const change of changes) if (change.kind !== 'delete') written.add(change.key);
      }
      onDone(counted(written.size, 'key') + (written.size === 0 ? '' : `: ${someKeys([...written])}`));
      onClose();
    } catch (failure) {
      setError(failure as Error);
      setDone(null);
      await examine(conflicting);
    } finally {
      void workspace.tree.refresh();
    }
  };
  const stop = (): void => {
    isStopped.current = true;
  };
  const choices = { overwrites, setOverwrites, isForced, setForced };
  return { ...comparison, ...choices, plan, done, written, error, write, stop };
}

function useComparison(workspace: Workspace, wanted: readonly Wanted[]) {
  const [existing, setExisting] = useState<Existing | null>(null);
  /** The keys that others changed during the latest attempt that met a conflict. */
  const [changed, setChanged] = useState<readonly Key[] | null>(null);
  const running = useRef(new AbortController());
  const comparing = useAttempts();
  const examine = async (conflicting?: Step): Promise<void> => {
    const { signal } = running.current;
    setExisting(null);
    await comparing.attempt(async () => {
      const now = await readWithLeases(workspace, wanted, signal);
      setExisting(now);
      if (conflicting !== undefined) setChanged(changedKeysOf(conflicting, now.entries));
    }, signal);
  };
  useEffect(() => {
    void examine();
    return () => running.current.abort();
  }, []);
  return { existing, changed, comparing, running, examine };
}

async function readWithLeases(
  workspace: Workspace,
  wanted: readonly Wanted[],
  signal: AbortSignal,
): Promise<Existing> {
  const entries = await readExisting(workspace.api, wanted, signal);
  const clock = clockFor(workspace, wanted, signal);
  const ids = leasesToCompare(existingKeysOf(wanted, entries));
  const leases = await readWallClockLeases(leaseSourceOf(workspace.api, clock, signal), ids);
  const quotas = await readAllQuotas(workspace.api, signal);
  return { entries, leases, quotas, dateMs: await clock.dateMs() };
}

/** The cluster is asked for its wall-clock time only if a key expires. */
function clockFor(
  { api }: Workspace,
  wanted: readonly Wanted[],
  signal: AbortSignal,
): Pick<ClusterClock, 'dateMs'> {
  const isNeeded = wanted.some(({ expiry }) => expiry !== undefined);
  return isNeeded ? new ClusterClock(api, signal) : { dateMs: () => Promise.resolve(0) };
}

type PlanProps = {
  readonly plan: WritePlan;
  readonly overwrites: boolean;
  readonly onOverwrite: (overwrites: boolean) => void;
};

function Plan({ plan, overwrites, onOverwrite }: PlanProps) {
  const { created, differing, same, held, expired, written, steps } = plan;
  return (
    <>
      <ul class="plan">
        {created > 0 && <li>New: {counted(created, 'key')}</li>}
        {same > 0 && <li>With these values already: {counted(same, 'key')}</li>}
        {held > 0 && <li>Held by a live granted lease, and left out: {counted(held, 'key')}</li>}
        {expired > 0 && <li>Expired, and left out: {counted(expired, 'key')}</li>}
        {differing.length > 0 && (
          <li>
            With another value or expiry now: {counted(differing.length, 'key')}, such as{' '}
            <strong>{shownKey(differing[0] ?? '')}</strong>
            <label class="check">
              <input
                type="checkbox"
                checked={overwrites}
                onChange={({ currentTarget }) => onOverwrite(currentTarget.checked)}
              />
              Overwrite them
            </label>
          </li>
        )}
      </ul>
      <p>{steps.length === 0 ? 'There is nothing to write.' : 'These keys are written:'}</p>
      <KeyNames keys={written} />
      {steps.length === 1 && <p>All is written in one step, so that nobody sees a part of it.</p>}
      {steps.length > 1 && (
        <p>
          This is too much for one transaction. It takes <strong>{steps.length} steps</strong>, and others can
          see a part of it meanwhile. If it stops, what is written stays.
        </p>
      )}
    </>
  );
}
