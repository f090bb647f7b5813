import { useEffect, useMemo, useRef } from 'preact/hooks';
import { usePolled } from '../../api/use-polled.ts';
import { Button } from '../../components/button.tsx';
import type { PageProps } from '../page.ts';
import { KeyView } from './detail/key-view.tsx';
import { PrefixView } from './detail/prefix-view.tsx';
import { NewKey } from './edit/new-key.tsx';
import { DeletedKeys } from './history/deleted-keys.tsx';
import { SearchForm } from './search/search-form.tsx';
import { SearchView } from './search/search-view.tsx';
import { type Key, parseKey, shownKey } from './store/key.ts';
import { foldersAround } from './tree/folders.ts';
import { TreeView } from './tree/tree-view.tsx';
import { addressOfView, goTo, type View, viewOf } from './workspace/data-address.ts';
import { isFocusLost } from './workspace/lost-focus.ts';
import { changeSeparator, separator } from './workspace/separator.ts';
import { Workspace } from './workspace/workspace.ts';

const recoverMs = 2_000;

/** The keys as a tree, and beside it what the user has chosen there. */
export function DataPage({ api, query }: PageProps) {
  const view = viewOf(query);
  const { user } = api;
  const workspace = useMemo(() => new Workspace(api, separator()), [api, user, separator()]);
  const selected = 'key' in view ? view.key : view.prefix;
  useEffect(() => {
    void workspace.tree.show(selected);
  }, [workspace, selected]);
  usePolled(async () => workspace.tree.recover(), recoverMs, [workspace]);
  // On a narrow screen, there is room for one of them.
  const isDetailOpen = view.kind !== 'prefix' || view.isOpened;
  const browser = useRef<HTMLElement>(null);
  useEffect(() => {
    const row = browser.current?.querySelector('[role=treeitem][tabindex="0"]');
    if (!isDetailOpen && isFocusLost() && row instanceof HTMLElement) row.focus();
  }, [isDetailOpen]);
  const folder = 'key' in view ? (foldersAround(view.key, separator()).at(-1) ?? '') : view.prefix;
  return (
    <div class={`data ${isDetailOpen ? 'detail-open' : ''}`}>
      <section ref={browser} class="browser" aria-label="Browse">
        <SearchForm view={view} folder={'key' in view ? '' : folder} />
        <div class="browsed">
          <a href={addressOfView({ kind: 'prefix', prefix: '', isOpened: true })}>All keys</a>
          {folder !== '' && (
            <a class="opened-folder" href={addressOfView({ kind: 'prefix', prefix: folder, isOpened: true })}>
              {shownKey(folder)}
            </a>
          )}
          <Button onClick={() => void workspace.tree.refresh()}>Refresh</Button>
        </div>
        <TreeView
          tree={workspace.tree}
          selected={selected}
          onSelect={(key, isFolder) =>
            goTo(isFolder ? { kind: 'prefix', prefix: key, isOpened: false } : { kind: 'key', key })
          }
        />
        <SeparatorField />
      </section>
      <section class="detail" aria-label="Details">
        <a class="back" href={addressOfView({ kind: 'prefix', prefix: folder, isOpened: false })}>
          Back to the keys
        </a>
        <Detail key={identityOf(view)} workspace={workspace} view={view} />
      </section>
    </div>
  );
}

function Detail({ workspace, view }: { readonly workspace: Workspace; readonly view: View }) {
  switch (view.kind) {
    case 'prefix':
      return <PrefixView workspace={workspace} prefix={view.prefix} />;
    case 'key':
    case 'history':
      return <KeyView workspace={workspace} name={view.key} showsHistory={view.kind === 'history'} />;
    case 'new':
      return <NewKey workspace={workspace} prefix={view.prefix} />;
    case 'deleted':
      return <DeletedKeys key={workspace.tree.refreshes} workspace={workspace} prefix={view.prefix} />;
    case 'search':
      return <SearchView workspace={workspace} options={view} />;
  }
}

/** Views with the same identity keep their state. */
function identityOf(view: View): string {
  if (view.kind === 'search') return 'search';
  return 'key' in view ? `key ${view.key}` : `${view.kind} ${view.prefix}`;
}

function SeparatorField() {
  const change = (field: HTMLInputElement): void => {
    const changed = parsedSeparator(field.value);
    field.setCustomValidity(changed === null ? 'This is no escape. Write \\\\ for a backslash.' : '');
    if (changed !== null) changeSeparator(changed);
    else field.reportValidity();
  };
  return (
    <label class="separator beside">
      Separator of folders
      <input
        size={4}
        spellcheck={false}
        placeholder="none"
        defaultValue={shownKey(separator())}
        onChange={({ currentTarget }) => change(currentTarget)}
      />
    </label>
  );
}

function parsedSeparator(text: string): Key | null {
  try {
    return parseKey(text);
  } catch {
    return null;
  }
}
