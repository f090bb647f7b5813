// One of the six processes. It opens a shared directory, runs both loads, and obeys a `SharingProcess`.
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'node:util';
import { type OpenMemberOptions, openMember } from 'quorate';
import { serveCommands } from '../../system/harness/sharing-commands.ts';
import { Journal, type Role } from './journal.ts';
import { loadCommands, type Opened } from './load-commands.ts';

let opened: Opened;
/** Only a process that runs the member gets its log. */
let role: Role = 'guest';

const commands = {
  ...loadCommands(() => opened),
  async open(options: OpenMemberOptions, directory: string, name: string) {
    const log = (...parts: unknown[]): void => {
      role = 'host';
      appendFileSync(join(directory, `${name}.log`), `${new Date().toISOString()} ${format(...parts)}\n`);
    };
    const member = await openMember({
      ...options,
      shared: true,
      logger: { info: log, warn: log, error: log },
    });
    opened = { member, journal: new Journal(directory, name), role: () => role };
  },
  isHost: () => role === 'host',
};

export type WorkerCommands = typeof commands;

serveCommands(commands);
