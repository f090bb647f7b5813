import assert from 'node:assert/strict';
import { once } from 'node:events';
import path from 'node:path';
import { test } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { withDirectory } from '../testing/engine-contract.ts';
import {
  type CheckpointedConnection,
  mayCheckpointInThread,
  SqliteCheckpointer,
} from './sqlite-checkpointer.ts';

const manyBytes = 2 ** 30;

class Connection implements CheckpointedConnection {
  isReading = true;
  checkpointsInCommits = false;
  readonly warnings: string[] = [];

  endReading(): void {
    this.isReading = false;
  }

  checkpointInCommits(): void {
    this.checkpointsInCommits = true;
  }

  warn({ message }: Error): void {
    this.warnings.push(message);
  }
}

/** Commits so much that a thread starts, and is behind at once. */
async function overwhelm(checkpointer: SqliteCheckpointer): Promise<Worker> {
  checkpointer.committed(manyBytes);
  checkpointer.committed(manyBytes);
  assert.equal(checkpointer.upkeep, 'behind');
  const [thread] = (await once(process, 'worker')) as [Worker];
  thread.ref();
  return thread;
}

test('nobody waits for a thread that was killed, and another one takes its place', () =>
  withDirectory(async (directory) => {
    const connection = new Connection();
    const checkpointer = new SqliteCheckpointer(path.join(directory, 'file'), connection);
    await (await overwhelm(checkpointer)).terminate();
    assert.equal(connection.isReading, false);
    assert.equal(connection.checkpointsInCommits, false);
    assert.match(connection.warnings.join(), /ended with code \d; another one will start$/);
    assert.equal(checkpointer.upkeep, 'done');
    await once(await overwhelm(checkpointer), 'message');
    await checkpointer.close();
    assert.equal(connection.warnings.length, 1);
  }));

test('starts no more threads if they all fail', () =>
  withDirectory(async (directory) => {
    const connection = new Connection();
    const checkpointer = new SqliteCheckpointer(path.join(directory, 'missing', 'file'), connection);
    for (let deaths = 0; deaths < 3; deaths += 1) {
      const thread = await overwhelm(checkpointer);
      await new Promise((resolve) => thread.once('exit', resolve));
    }
    checkpointer.committed(manyBytes);
    assert.equal(checkpointer.isRunning, false);
    assert.equal(checkpointer.upkeep, 'done');
    assert.equal(connection.checkpointsInCommits, true);
    assert.equal(connection.warnings.length, 3);
    assert.match(connection.warnings[2] ?? '', /unable to open database file; commits make them from now on/);
  }));

test('closes while its thread fails, and tells of that', () =>
  withDirectory(async (directory) => {
    const connection = new Connection();
    const checkpointer = new SqliteCheckpointer(path.join(directory, 'missing', 'file'), connection);
    await overwhelm(checkpointer);
    await assert.doesNotReject(checkpointer.close());
    assert.match(connection.warnings.join(), /has failed: unable to open database file$/);
  }));

test('a thread makes the checkpoints only with a SQLite that loses no pages by that', () => {
  const versions = ['3.9.9', '3.49.1', '3.51.2', '3.51.3', '3.51.10', '3.53.0', '4.0.0'];
  assert.deepEqual(versions.filter(mayCheckpointInThread), ['3.51.3', '3.51.10', '3.53.0', '4.0.0']);
});
