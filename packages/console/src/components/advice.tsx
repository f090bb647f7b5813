import { useContext } from 'preact/hooks';
import { storeOptionContext } from './command-block.tsx';
import { withStoreOption } from './shell-command.ts';

/** Shows a text that may quote commands, as in `run "quorate alarm disarm"`. These get the option that names the store. */
export function Advice({ text }: { readonly text: string }) {
  const option = useContext(storeOptionContext);
  return text
    .split(/(?<=")(quorate [^"]+)(?=")/)
    .map((part, index) =>
      index % 2 === 0 ? part : <code key={index}>{withStoreOption(part, option)}</code>,
    );
}
