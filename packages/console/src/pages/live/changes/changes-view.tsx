import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Api } from '../../../api/api.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { shellCommand } from '../../../components/shell-command.ts';
import { submitted } from '../../../components/submitted.ts';
import { type Column, Table } from '../../../components/table.tsx';
import { counted, formatCount, formatTime } from '../../../components/units.ts';
import { bytesOfKey, typedKey } from '../../data/store/key.ts';
import { liveAddress } from '../live-address.ts';
import type { Change } from './change.ts';
import { ChangeDetails } from './change-details.tsx';
import type { ChangeFeed } from './change-feed.ts';
import { FeedMessage, FeedStatus } from './feed-status.tsx';
import { LeaseEnds } from './lease-ends.ts';
import type { ChangeFilter } from './recent-changes.ts';

type ChangesViewProps = { readonly api: Api; readonly feed: ChangeFeed };

const unfiltered = { title: 'A similar command, without the filter of keys' };

/** The changes of keys as they happen. */
export function ChangesView({ api, feed }: ChangesViewProps) {
  const recent = feed.changes();
  const { latest, seen, passed, unsearched } = recent;
  const ends = useMemo(() => new LeaseEnds(api), [api]);
  const [selected, select] = useState<Change | null>(null);
  useAnswers(ends, latest);
  useEffect(() => {
    // The user may have paused it before looking at another view.
    if (feed.state.kind === 'connecting') feed.start();
  }, [feed]);
  return (
    <>
      <TargetForm key={JSON.stringify(feed.target)} feed={feed} />
      <div class="toolbar">
        <FeedStatus api={api} feed={feed} />
        <span class="muted">
          {counted(seen, 'change')}
          {unsearched > 0 && `, the oldest ${formatCount(unsearched)} are no longer kept`}
          {passed < seen - unsearched && `, ${formatCount(seen - unsearched - passed)} hidden by the filter`}
          {passed > latest.length && `, the latest ${latest.length} are shown`}
        </span>
        <span class="right">
          <Filter feed={feed} />
          <Button
            onClick={() => {
              recent.clear();
              feed.draw();
            }}
          >
            Clear
          </Button>
        </span>
      </div>
      <FeedMessage feed={feed} />
      <Table
        caption="Changes, the latest first"
        columns={columnsFor(ends, select)}
        rows={latest}
        keyOf={({ revision, keyBase64, kind }) => `${revision} ${keyBase64} ${kind}`}
        empty={seen > 0 ? 'No change that is kept passes the filter.' : 'Changes appear here as they happen.'}
      />
      <CommandBlock command={commandFor(feed)} {...(recent.filter.text !== '' && unfiltered)} />
      {selected !== null && <ChangeDetails api={api} change={selected} onClose={() => select(null)} />}
    </>
  );
}

/** Finds out why keys were deleted that are on the page and had a lease. */
function useAnswers(ends: LeaseEnds, latest: readonly Change[]): void {
  const controller = useMemo(() => new AbortController(), [ends]);
  useEffect(() => () => controller.abort(), [controller]);
  useEffect(() => {
    // The leases of old changes may have ended for other reasons since.
    const fresh = latest.filter(({ kind, arrivedMs }) => kind === 'delete' && arrivedMs !== null);
    void ends.ask([...new Set(fresh.flatMap(({ lease }) => lease ?? []))], controller.signal);
  }, [latest[0]]);
}

function columnsFor(ends: LeaseEnds, select: (change: Change) => void): readonly Column<Change>[] {
  return [
    {
      title: 'Key',
      cell: (change) => (
        <button type="button" class="link" onClick={() => select(change)}>
          {change.key}
        </button>
      ),
    },
    { title: 'Change', cell: (change) => <Kind change={change} ends={ends} /> },
    { title: 'Value', cell: ({ kind, preview }) => kind === 'put' && <code class="preview">{preview}</code> },
    { title: 'Revision', cell: ({ revision }) => revision, isNumber: true },
    { title: 'Time', cell: ({ arrivedMs }) => (arrivedMs === null ? 'earlier' : formatTime(arrivedMs)) },
  ];
}

function Kind({ change, ends }: { readonly change: Change; readonly ends: LeaseEnds }) {
  const { kind, isNew, lease } = change;
  if (kind === 'put') return <span class="put">{isNew ? 'created' : 'put'}</span>;
  const isExpired = lease !== null && ends.isOver(lease);
  return <span class={isExpired ? 'expired' : 'deleted'}>{isExpired ? 'lease ended' : 'deleted'}</span>;
}

/** Chooses what is watched. The address has it, so that it can be shared. */
function TargetForm({ feed }: { readonly feed: ChangeFeed }) {
  const { target } = feed;
  const watch = (form: HTMLFormElement): void => {
    const { prefix = '', from = '' } = Object.fromEntries(new FormData(form)) as Record<string, string>;
    // The same target leaves the address as it is.
    if (feed.state.kind === 'failed') feed.start();
    location.hash = liveAddress({ prefix, from: from || null });
  };
  return (
    <form class="toolbar target" onSubmit={submitted(watch)}>
      <label class="wide">
        Keys that begin with
        <input name="prefix" defaultValue={target.prefix} placeholder="all keys" spellcheck={false} />
      </label>
      <label>
        From revision
        <input
          name="from"
          type="number"
          min="1"
          defaultValue={String(target.fromRevision ?? '')}
          placeholder="now"
        />
      </label>
      <Button type="submit" kind="primary">
        Watch
      </Button>
    </form>
  );
}

function Filter({ feed }: { readonly feed: ChangeFeed }) {
  const { recent } = feed;
  const change = (part: Partial<ChangeFilter>): void => {
    recent.filter = { ...recent.filter, ...part };
    feed.draw();
  };
  return (
    <>
      <input
        type="search"
        aria-label="Only keys that contain"
        placeholder="Filter keys"
        value={recent.filter.text}
        onInput={({ currentTarget }) => change({ text: currentTarget.value })}
      />
      <select
        aria-label="Only these changes"
        value={recent.filter.kind}
        onChange={({ currentTarget }) => change({ kind: currentTarget.value as ChangeFilter['kind'] })}
      >
        <option value="all">Puts and deletions</option>
        <option value="put">Only puts</option>
        <option value="delete">Only deletions</option>
      </select>
    </>
  );
}

function commandFor({ target: { prefix, fromRevision }, recent }: ChangeFeed): string {
  const { kind } = recent.filter;
  const words = ['quorate', 'watch'];
  if (fromRevision !== null) words.push('--rev', String(fromRevision));
  if (kind !== 'all') words.push('--only', kind === 'put' ? 'puts' : 'deletions');
  if (prefix === '') return shellCommand([...words, '--all']);
  return shellCommand([...words, '--prefix'], [bytesOfKey(typedKey(prefix))]);
}
