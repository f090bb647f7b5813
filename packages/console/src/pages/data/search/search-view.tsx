import { useEffect, useMemo } from 'preact/hooks';
import { may } from '../../../api/rights.ts';
import { Button } from '../../../components/button.tsx';
import { Choice } from '../../../components/choice.tsx';
import { Notice } from '../../../components/notice.tsx';
import { formatCount } from '../../../components/units.ts';
import { DetailHeading } from '../workspace/key-heading.tsx';
import { shownKey } from '../store/key.ts';
import { prefixRange } from '../store/key-range.ts';
import type { KeySearch, SearchOptions } from '../store/key-search.ts';
import { addressOfView, goTo } from '../workspace/data-address.ts';
import type { Workspace } from '../workspace/workspace.ts';
import { submissions } from './search-form.tsx';

type SearchViewProps = { readonly workspace: Workspace; readonly options: SearchOptions };

/** The hits of a search as they come. */
export function SearchView({ workspace, options }: SearchViewProps) {
  const { prefix, text, inValues } = options;
  const search = useMemo(() => workspace.search(options), [workspace, prefix, text, inValues]);
  const round = submissions.value + workspace.tree.refreshes;
  useEffect(() => {
    void search.start(round);
    return () => search.stop();
  }, [search, round]);
  const { hits, status, error } = search.state;
  return (
    <>
      <DetailHeading>Search for “{text}”</DetailHeading>
      <div class="toolbar">
        <Choice
          label="Search in"
          options={[
            { value: 'names', name: 'In keys' },
            { value: 'values', name: 'In keys and values' },
          ]}
          value={inValues ? 'values' : 'names'}
          onChange={(place) => goTo({ kind: 'search', ...options, inValues: place === 'values' })}
        />
        {prefix !== '' && (
          <span>
            under <strong>{shownKey(prefix)}</strong>{' '}
            <a href={addressOfView({ kind: 'search', ...options, prefix: '' })}>search all keys</a>
          </span>
        )}
      </div>
      <Notice title="The search has stopped" error={error} />
      <Progress search={search} />
      {search.isInPrefix && <p class="muted">The folder's own name has this text, which does not count.</p>}
      <ul class="hits">
        {hits.map(({ key, excerpt }) => (
          <li key={key}>
            <a href={addressOfView({ kind: 'key', key })}>{shownKey(key)}</a>
            {excerpt !== null && (
              <span class="excerpt">
                {excerpt[0]}
                <mark>{excerpt[1]}</mark>
                {excerpt[2]}
              </span>
            )}
          </li>
        ))}
      </ul>
      {status === 'stopped' && <Button onClick={() => void search.run()}>Search on</Button>}
    </>
  );
}

function Progress({ search }: { readonly search: KeySearch }) {
  const { searched, total, revision, status, hits } = search.state;
  const scope = may.read(prefixRange(search.options.prefix)) ? '' : ' that you may read';
  const found = `${formatCount(hits.length)} found`;
  const amount = `${formatCount(searched)} of ${formatCount(total)} keys`;
  return (
    <div class="progress">
      <span role="status">
        {status === 'done'
          ? `${found}. All ${formatCount(total)} keys${scope} were searched as they were at revision ${revision}.`
          : `${found}. ${amount} searched${status === 'running' ? '…' : '.'}`}
      </span>
      {status === 'running' && (
        <>
          <progress aria-label="Searched" max={total} value={searched} />
          <Button onClick={() => search.stop()}>Stop</Button>
        </>
      )}
    </div>
  );
}
