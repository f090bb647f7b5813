import { constants, readFileSync } from 'node:fs';

/** Whether this process or its runner was visibly started with `nohup`. Node.js has reset the ignored signal, which would be the proof. */
export function hasNohupTraces(): boolean {
  const self = statOf('self');
  // Bash and zsh name the program that they start. If the whole session has inherited that name, it says nothing about this job.
  const program = process.env['_'] ?? '';
  if (/(^|\/)nohup$/.test(program) && !readProc(`${self.session}/environ`).includes(`_=${program}`))
    return true;
  // GNU nohup replaces a terminal at standard input with a file that cannot be read.
  const flags = /^flags:\s*(\d+)/m.exec(readProc('self/fdinfo/0'))?.[1] ?? '0';
  if ((Number.parseInt(flags, 8) & constants.O_WRONLY) !== 0) return true;
  for (
    let each = statOf(self.parent);
    each.group !== '' && each.group === self.group;
    each = statOf(each.parent)
  ) {
    if (each.ignoresHangup) return true;
  }
  return false;
}

/** See proc_pid_stat(5). The ids are empty if the system does not show the process. */
function statOf(id: string): { parent: string; group: string; session: string; ignoresHangup: boolean } {
  const text = id === '' ? '' : readProc(`${id}/stat`);
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [, parent = '', group = '', session = ''] = fields;
  return { parent, group, session, ignoresHangup: (Number(fields[30]) & 1) !== 0 };
}

function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'latin1');
  } catch {
    // The process has ended or is hidden, or the system has no /proc.
    return '';
  }
}
