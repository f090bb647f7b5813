import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';

const directory = join(import.meta.dirname, '../../../node_modules/.cache/locks');
const sqliteBusy = 5;

/** Runs `work` while no other test process of this checkout runs work of that name. A killed process frees its lock. */
export async function exclusively<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  mkdirSync(directory, { recursive: true });
  using lock = new DatabaseSync(join(directory, name));
  while (!tryLock(lock)) await sleep(200);
  return await work();
}

function tryLock(database: DatabaseSync): boolean {
  try {
    database.exec('BEGIN IMMEDIATE');
    return true;
  } catch (error) {
    if ((error as { errcode?: number }).errcode === sqliteBusy) return false;
    throw error;
  }
}
