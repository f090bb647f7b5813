import { constants, readFileSync } from 'node:fs';

/**
 * Whether this process was visibly started with `nohup`. Node.js has reset the ignored signal, which would be the proof. Nothing else
 * tells `nohup quorate serve | tee log`, whose reader ends at a hangup, from a member whose runner has ended.
 */
export function hasNohupTraces(): boolean {
  // See proc_pid_stat(5).
  const session = readProc('self/stat').split(') ').at(-1)?.split(' ')[3];
  // Bash and zsh name the program that they start. If the whole session has inherited that name, it says nothing about this job.
  const program = process.env['_'] ?? '';
  if (/(^|\/)nohup$/.test(program) && !readProc(`${session}/environ`).includes(`_=${program}`)) return true;
  // GNU nohup replaces a terminal at standard input with a file that cannot be read.
  const flags = /^flags:\s*(\d+)/m.exec(readProc('self/fdinfo/0'))?.[1] ?? '0';
  return (Number.parseInt(flags, 8) & constants.O_WRONLY) !== 0;
}

function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'latin1');
  } catch {
    // The process has ended or is hidden, or the system has no /proc.
    return '';
  }
}
