/**
 * Keeps a worker thread that dies from writing to the database. Node.js closes such a thread's connections in an order of its own, and
 * the directory's lock can go first. Closing the database would then copy SQLite's WAL into it and delete the WAL, while another
 * process takes over. The main thread needs no guard, because it closes nothing when the process ends.
 */
import type { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { isMainThread } from 'node:worker_threads';

const guarded = new WeakSet<DatabaseSync>();

/**
 * Attaches the database to itself, read-only. Only the last handle to close a file makes the WAL checkpoint. SQLite
 * closes the attached handle last, and a read-only handle cannot checkpoint.
 */
export function guardExit(database: DatabaseSync, file: string): void {
  if (isMainThread) return;
  database.prepare('ATTACH ? AS guard').run(`${pathToFileURL(file).href}?mode=ro`);
  // The attached handle counts as a user of the file only after its first read.
  database.exec('SELECT count(*) FROM guard.sqlite_master');
  guarded.add(database);
}

/** Detaches the guard and closes the database, so that SQLite makes its final WAL checkpoint. */
export function closeGuarded(database: DatabaseSync): void {
  try {
    if (!guarded.has(database)) return;
    if (database.isTransaction) database.exec('ROLLBACK');
    database.exec('DETACH guard');
  } finally {
    database.close();
  }
}
