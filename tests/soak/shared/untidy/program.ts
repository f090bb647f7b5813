// Every program of the untidy machine. It is bundled, so that it needs nothing but Node.js and its own release of `quorate`.
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'node:util';
import { type OpenMemberOptions, openMember } from 'quorate';
import { serveCommands } from '../../../system/harness/sharing-commands.ts';
import { Journal } from '../journal.ts';
import { loadCommands, type Opened } from '../load-commands.ts';
import { readHostId } from './host-id.ts';
import { LastingLock } from './lasting-lock.ts';
import { copyDirectory } from './running-files.ts';

/** The manual announces this warning for a host without a backup that does not hand over at once. */
const expectedWarning = /backupUrl has no effect, because the host|the backup has stopped: process/;

let opened: Opened;
let lastingLock: LastingLock | null = null;
const load = loadCommands(() => opened);

const commands = {
  ...load,
  /** A program without a backup has no logger either. */
  async open(options: OpenMemberOptions, directory: string, name: string) {
    const log = (...parts: unknown[]): void =>
      appendFileSync(join(directory, `${name}.log`), `${new Date().toISOString()} ${format(...parts)}\n`);
    process.removeAllListeners('warning').on('warning', (warning) => {
      (expectedWarning.test(warning.message) ? log : console.error)(warning);
    });
    const logger = { info: log, warn: log, error: log };
    const member = await openMember({ ...options, ...(options.backupUrl !== undefined && { logger }) });
    const role = () => (readHostId(options.dataDir) === process.pid ? 'host' : 'guest');
    opened = { member, journal: new Journal(directory, name), role };
  },
  startLastingLock(name: string, dataDir: string, seed: number) {
    lastingLock = new LastingLock(opened.member.client, name, opened.journal, dataDir, seed);
    void lastingLock.run();
  },
  copyDirectory,
  async close() {
    lastingLock?.expectClose();
    await load.close();
  },
};

export type ProgramCommands = typeof commands;

serveCommands(commands);
