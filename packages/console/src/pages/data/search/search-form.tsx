import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { Button } from '../../../components/button.tsx';
import { submitted } from '../../../components/submitted.ts';
import { type Key, shownKey } from '../store/key.ts';
import { goTo, type View } from '../workspace/data-address.ts';

/** Counts the searches that were asked for, because a repeated one leaves the address as it is. */
export const submissions = signal(0);

/** The field above the tree. It searches in the folder that is chosen there. */
export function SearchForm({ view, folder }: { readonly view: View; readonly folder: Key }) {
  const searched = view.kind === 'search' ? view.text : '';
  const [text, setText] = useState(searched);
  useEffect(() => {
    if (searched !== '') setText(searched);
  }, [searched]);
  const inValues = view.kind === 'search' && view.inValues;
  const submit = (): void => {
    if (text === '') return;
    submissions.value += 1;
    goTo({ kind: 'search', prefix: folder, text, inValues });
  };
  return (
    <form class="search" role="search" onSubmit={submitted(submit)}>
      <input
        type="search"
        aria-label="Search for keys"
        placeholder={folder === '' ? 'Search' : `Search in ${shownKey(folder)}`}
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <Button type="submit">Search</Button>
    </form>
  );
}
