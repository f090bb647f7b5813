import { createContext } from 'preact';
import { useContext, useRef, useState } from 'preact/hooks';
import { Button } from './button.tsx';
import { withStoreOption } from './shell-command.ts';

/** The value of `Connection.storeOption`, for all commands on the page. */
export const storeOptionContext = createContext<readonly string[]>([]);

type CommandBlockProps = {
  readonly command: string;
  /** Default: "The same as a command". */
  readonly title?: string;
  /** The page checks that nothing has changed since the user looked, and the command does not. */
  readonly isUnguarded?: boolean;
};

/** Shows the command that does the same as this part of the page, so that users can repeat it in scripts. */
export function CommandBlock({ command: script, title, isUnguarded = false }: CommandBlockProps) {
  const likeness = isUnguarded ? 'A similar command, without the check for changes' : 'The same as a command';
  const command = withStoreOption(script, useContext(storeOptionContext));
  const code = useRef<HTMLElement>(null);
  const [isCopied, setCopied] = useState(false);
  const copy = async (): Promise<void> => {
    // Browsers have the clipboard only with TLS, and on this machine. Elsewhere, the user can copy what is selected.
    if (code.current !== null) getSelection()?.selectAllChildren(code.current);
    await navigator.clipboard?.writeText(command);
    setCopied(navigator.clipboard !== undefined);
  };
  return (
    <figure class="command">
      <figcaption>{title ?? likeness}</figcaption>
      <code ref={code}>{command}</code>
      <Button onClick={() => void copy()}>{isCopied ? 'Copied' : 'Copy'}</Button>
    </figure>
  );
}
