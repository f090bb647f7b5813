import assert from 'node:assert/strict';
import { once } from 'node:events';
import path from 'node:path';
import { test } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { withDirectory } from '../testing/engine-contract.ts';
import { SqliteCheckpointer } from './sqlite-checkpointer.ts';

const manyBytes = 2 ** 30;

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
    let isReading = true;
    const checkpointer = new SqliteCheckpointer(path.join(directory, 'file'), () => {
      isReading = false;
    });
    await (await overwhelm(checkpointer)).terminate();
    assert.equal(isReading, false);
    assert.equal(checkpointer.upkeep, 'done');
    await once(await overwhelm(checkpointer), 'message');
    await checkpointer.close();
  }));

test('starts no more threads if they all fail', () =>
  withDirectory(async (directory) => {
    const checkpointer = new SqliteCheckpointer(path.join(directory, 'missing', 'file'), () => undefined);
    for (let deaths = 0; deaths < 3; deaths += 1) {
      const thread = await overwhelm(checkpointer);
      await new Promise((resolve) => thread.once('exit', resolve));
    }
    checkpointer.committed(manyBytes);
    assert.equal(checkpointer.isRunning, false);
    assert.equal(checkpointer.upkeep, 'done');
  }));

test('closes while its thread fails', () =>
  withDirectory(async (directory) => {
    const checkpointer = new SqliteCheckpointer(path.join(directory, 'missing', 'file'), () => undefined);
    await overwhelm(checkpointer);
    await assert.doesNotReject(checkpointer.close());
  }));
