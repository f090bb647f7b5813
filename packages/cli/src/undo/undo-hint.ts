import { printable } from '@quorate/text/printable';
import type { ConnectionOptions } from '../connection/connection.ts';
import { loginName } from '../connection/login-name.ts';
import type { Context } from '../context.ts';
import { pastedWord } from '../format/pasted-word.ts';

/** A change of the keys from `first` to `last`, which began after `revision`. */
export type Change = { readonly first: Uint8Array; readonly last: Uint8Array; readonly revision: number };

/**
 * Whether to tell the user how to take a change back. A script may have a terminal too, so a command must not ask instead.
 * Without a terminal it is silent, because cron mails whatever a job prints.
 */
export function wantsUndoHint({ yes }: { readonly yes?: boolean }, { stderr }: Context): boolean {
  return stderr.isTTY === true && yes !== true;
}

/** Lines with the `undo` command that takes a change back, ready to be pasted. */
export function undoHint(change: Change, options: ConnectionOptions, { program, ask }: Context): string {
  const prefix = commonPrefix(change.first, change.last);
  const words = [...scopeOf(prefix), '--to', String(change.revision)];
  // The shell has its own connection, and takes commands without the name of the program.
  const command = [ask === undefined ? `${program.name} undo` : 'undo']
    .concat([...words, ...connectionWords(options)].map(pastedWord))
    .join(' ');
  const scope = prefix.length === 0 ? 'of all other keys' : 'under that prefix';
  return `To take it back:\n  ${command}\nThat also reverts later changes ${scope}. It shows the difference and asks first.\n`;
}

function commonPrefix(first: Uint8Array, last: Uint8Array): Uint8Array {
  const length = first.findIndex((byte, index) => byte !== last[index]);
  return length === -1 ? first : first.subarray(0, length);
}

function scopeOf(prefix: Uint8Array): readonly string[] {
  if (prefix.length === 0) return ['--all'];
  const text = printable(prefix);
  return ['--prefix', text, ...(text.includes('\\') ? ['--escaped'] : [])];
}

function connectionWords(options: ConnectionOptions): readonly string[] {
  const values = {
    '--endpoints': options.endpoints,
    '--data-dir': options.dataDir,
    '--timeout': options.timeout,
    '--cluster-secret-file': options.clusterSecretFile,
    '--cacert': options.cacert,
    '--cert': options.cert,
    '--key': options.key,
    '--server-name': options.serverName,
    '--user': loginName(options),
    '--password-file': options.passwordFile,
  };
  return [
    ...Object.entries(values).flatMap(([flag, value]) => (typeof value === 'string' ? [flag, value] : [])),
    ...(options.insecureSkipTlsVerify === true ? ['--insecure-skip-tls-verify'] : []),
  ];
}
