import {
  type WallClockLease,
  leasesToCompare,
  readWallClockLeases,
} from '@quorate/protocol/internal/transfer';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Notice } from '../../../components/notice.tsx';
import { counted } from '../../../components/units.ts';
import { type Key, shownKey } from '../store/key.ts';
import type { Entry } from '../store/key-store.ts';
import { commit } from '../store/transaction.ts';
import type { Workspace } from '../workspace/workspace.ts';
import { ClusterClock } from './cluster-clock.ts';
import { readExisting } from './examine.ts';
import { leaseSourceOf } from './expiry-reading.ts';
import type { Wanted } from './export-format.ts';
import { changesOf, existingKeysOf, planWrites, type WritePlan } from './write-plan.ts';

type WriteKeysProps = {
  readonly workspace: Workspace;
  readonly wanted: readonly Wanted[];
  /** The button that starts it, such as "Import". */
  readonly action: string;
  /** Null: no command does the same. */
  readonly command: string | null;
  readonly onClose: () => void;
};

/** Those of the wanted keys that exist, their leases, and the cluster's time when they were read. */
type Existing = {
  readonly entries: ReadonlyMap<Key, Entry>;
  readonly leases: ReadonlyMap<bigint, WallClockLease>;
  readonly dateMs: number;
};

/** Shows what writing many keys would change, and writes them. The last part of a dialog. */
export function WriteKeys({ workspace, wanted, action, command, onClose }: WriteKeysProps) {
  const [existing, setExisting] = useState<Existing | null>(null);
  const [overwrites, setOverwrites] = useState(false);
  const [done, setDone] = useState<number | null>(null);
  const [error, setError] = useState<Error | null>(null);
  const running = useRef(new AbortController());
  const examine = async (): Promise<void> => {
    const { signal } = running.current;
    try {
      setExisting(await readWithLeases(workspace, wanted, signal));
    } catch (failure) {
      if (!signal.aborted) setError(failure as Error);
    }
  };
  useEffect(() => {
    void examine();
    return () => running.current.abort();
  }, []);
  const plan = useMemo(
    () => existing && planWrites(wanted, existing.entries, overwrites, existing.dateMs, existing.leases),
    [existing, overwrites],
  );
  const write = async ({ steps }: WritePlan, { dateMs }: Existing): Promise<void> => {
    // The wall-clock time is read again, because the dialog may have been open for long.
    const clock = clockFor(workspace, wanted, running.current.signal);
    setError(null);
    try {
      for (const [number, step] of steps.entries()) {
        setDone(number);
        const changes = changesOf(step, dateMs, Math.max(0, (await clock.dateMs()) - dateMs));
        if (running.current.signal.aborted) return;
        if ((await commit(workspace.api, step.conditions, changes)) === null) {
          throw new Error(
            'somebody has changed one of these keys meanwhile. Look at the new numbers and go on',
          );
        }
      }
      onClose();
    } catch (failure) {
      setError(failure as Error);
      setDone(null);
      await examine();
    }
    void workspace.tree.refresh();
  };
  const steps = plan?.steps.length ?? 0;
  return (
    <>
      {plan === null ? (
        error === null && <p role="status">Comparing with the keys that exist…</p>
      ) : (
        <Plan plan={plan} overwrites={overwrites} onOverwrite={setOverwrites} />
      )}
      {command !== null && <CommandBlock command={command} />}
      <Notice title="It is not complete" error={error} />
      {done !== null && steps > 1 && <progress aria-label="Written" max={steps} value={done} />}
      <div class="actions">
        <Button onClick={onClose}>{done === null ? 'Cancel' : 'Stop'}</Button>
        <Button
          kind={overwrites ? 'danger' : 'primary'}
          disabled={plan === null || steps === 0 || done !== null}
          onClick={() => plan !== null && existing !== null && void write(plan, existing)}
        >
          {action} {counted(plan?.steps.reduce((sum, { changes }) => sum + changes.length, 0) ?? 0, 'key')}
        </Button>
      </div>
    </>
  );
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
  return { entries, leases, dateMs: await clock.dateMs() };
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
  const { created, differing, same, held, expired, steps } = plan;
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
      {steps.length === 0 && <p>There is nothing to write.</p>}
      {steps.length === 1 && <p>All is written in one step, so that nobody sees a part of it.</p>}
      {steps.length > 1 && (
        <p>
          This is too much for one transaction. It takes <strong>{steps.length} steps</strong>, and others can
          see a part of it meanwhile. If it stops, start it again: it goes on where it stopped.
        </p>
      )}
    </>
  );
}
