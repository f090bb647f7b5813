import { lstatSync } from 'node:fs';
import { basename } from 'node:path';
import { Check } from '../check.ts';
import type { RelianceRecord } from '../journal.ts';
import { visitFiles } from './running-files.ts';
import type { UntidyMachine } from './untidy-machine.ts';

/** Root gives a file away before the file gets its name. A kill can leave the draft, which nothing opens. */
const draftPrefix = '.quorate-draft-';

/** Call it while no process of root runs. */
export function observeOwners(check: Check, { dataDir, backupDir, installation }: UntidyMachine): void {
  for (const folder of [dataDir, backupDir]) {
    visitFiles(folder, (path) => {
      const isRight =
        lstatSync(path).uid === installation.nobody.uid || basename(path).startsWith(draftPrefix);
      check.observe(isRight ? null : `${path} belongs to root`);
    });
  }
}

/** The records of one ownership have the same token, and each extends the one before. */
export function checkReliances(records: readonly RelianceRecord[]): readonly Check[] {
  const exclusion = new Check('no two owners rely on a lock at the same time', 'handovers');
  const survival = new Check('owners keep a lock through takeovers', 'ownerships');
  const ownerships = [...Map.groupBy(records, ({ owner, token }) => `${owner} ${token}`).values()];
  for (const ownership of ownerships) {
    const hosts = new Set(ownership.flatMap(({ host }) => host ?? []));
    if (hosts.size > 1) survival.observe(null);
  }
  const ordered = ownerships
    .flatMap((each) => each.slice(-1))
    .sort((one, other) => one.fromMs - other.fromMs);
  for (const [index, next] of ordered.entries()) {
    const last = ordered[index - 1];
    if (last === undefined) continue;
    const isRight = next.fromMs >= last.untilMs && next.token > last.token;
    exclusion.observe(isRight ? null : `${JSON.stringify(next)} follows ${JSON.stringify(last)}`);
  }
  return [exclusion, survival];
}
