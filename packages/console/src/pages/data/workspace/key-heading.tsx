import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { type Key, shownKey } from '../store/key.ts';
import { foldersAround } from '../tree/folders.ts';
import { addressOfView } from './data-address.ts';
import { isFocusLost } from './lost-focus.ts';
import { separator } from './separator.ts';

/** The heading of what is beside the tree. It gets the focus if nothing else has it, so that reading goes on there. */
export function DetailHeading({ children }: { readonly children: ComponentChildren }) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (isFocusLost()) heading.current?.focus();
  }, []);
  return (
    <h2 ref={heading} class="detail-heading" tabIndex={-1}>
      {children}
    </h2>
  );
}

/** A key, whose folders are links. */
export function KeyHeading({ name }: { readonly name: Key }) {
  const folders = foldersAround(name, separator()).filter((folder) => folder !== name);
  const last = name.slice(folders.at(-1)?.length ?? 0);
  return (
    <DetailHeading>
      {folders.map((folder, index) => (
        <a key={folder} href={addressOfView({ kind: 'prefix', prefix: folder, isOpened: true })}>
          {shownKey(folder.slice(folders[index - 1]?.length ?? 0))}
        </a>
      ))}
      {name === '' ? 'All keys' : shownKey(last)}
    </DetailHeading>
  );
}
