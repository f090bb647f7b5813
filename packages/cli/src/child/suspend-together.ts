import { messageOf } from '../cli-error.ts';
import type { StopOptions } from './stop-tree.ts';

/** Passes SIGTSTP on to a command until disposal. A suspended process renews no lease, so its command must not work on. */
export function suspendTogether({
  tree,
  table,
  tell,
}: Pick<StopOptions, 'tree' | 'table' | 'tell'>): Disposable {
  let isSuspending = false;
  let isDisposed = false;
  const suspend = async (): Promise<void> => {
    const rows = await tree.list().catch((error: unknown) => {
      tell(`cannot list processes, so the command may not be suspended: ${messageOf(error)}`);
      return [];
    });
    for (const { id } of rows) table.signal(id, 'SIGTSTP');
    process.off('SIGTSTP', listener);
    // Without a listener, this call returns when the process is continued.
    process.kill(process.pid, 'SIGTSTP');
    if (!isDisposed) process.on('SIGTSTP', listener);
    for (const { id } of rows) table.signal(id, 'SIGCONT');
    isSuspending = false;
  };
  const listener = (): void => {
    if (isSuspending) return;
    isSuspending = true;
    void suspend();
  };
  process.on('SIGTSTP', listener);
  return {
    [Symbol.dispose](): void {
      isDisposed = true;
      process.off('SIGTSTP', listener);
    },
  };
}
