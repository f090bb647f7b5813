import { dirname, join } from 'node:path';
import type { Context } from '../context.ts';

// An import would also load the module's promises and streams, which most commands do not need.
const fs = process.getBuiltinModule('node:fs');

/**
 * While `quorate up` runs, a file tells other commands where its members are. It names only ports, so that a file from
 * somebody else cannot send a command to another host.
 */
export type ClusterNote = {
  /** Of `quorate up`. The note of a process that has ended is void. */
  readonly pid: number;
  readonly clientPorts: readonly number[];
  readonly tls: boolean;
};

export const defaultClientPort = 2_379;
export const defaultClusterDirectory = './quorate-data';

const fileName = 'running.json';

/** The endpoints of a cluster, as `--endpoints` takes them. */
export function endpointsIn({ clientPorts, tls }: ClusterNote): string {
  return clientPorts.map((port) => `${tls ? 'https://' : ''}127.0.0.1:${port}`).join(',');
}

/** The cluster that runs in the default directory, or else the user's cluster that has the default port. */
export function findLocalCluster(context: Context): ClusterNote | null {
  const here = join(context.directory, defaultClusterDirectory, fileName);
  const [everywhere] = userFiles(context);
  return readNote(here) ?? (everywhere === undefined ? null : readNote(everywhere));
}

/**
 * Writes the note until the result is disposed of. Only a cluster that has the default port is noted for commands in every
 * directory, because these would otherwise leave the member that listens there.
 */
export function noteCluster(note: ClusterNote, directory: string, context: Context): Disposable {
  const others = note.clientPorts.includes(defaultClientPort) ? userFiles(context) : [];
  const written = [join(directory, fileName), ...others].filter((file) => {
    try {
      fs.mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      fs.writeFileSync(file, JSON.stringify(note));
      return true;
    } catch (error) {
      context.stderr.write(`quorate: other commands may need --endpoints: ${(error as Error).message}\n`);
      return false;
    }
  });
  return {
    [Symbol.dispose]: () => {
      for (const file of written) fs.rmSync(file, { force: true });
    },
  };
}

/** The user's note, or none if the user has no home. */
function userFiles({ environment }: Context): readonly string[] {
  const { XDG_STATE_HOME, LOCALAPPDATA, HOME } = environment;
  const state = XDG_STATE_HOME || LOCALAPPDATA || (HOME && join(HOME, '.local/state'));
  return state ? [join(state, 'quorate', fileName)] : [];
}

function readNote(file: string): ClusterNote | null {
  try {
    const note = JSON.parse(fs.readFileSync(file, 'utf8')) as ClusterNote;
    process.kill(note.pid, 0);
    return note.clientPorts.every((port) => Number.isInteger(port)) ? note : null;
  } catch {
    // There is no note, its process has ended, or it belongs to another user.
    return null;
  }
}
