import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type DurableWrite, PutRequest } from '@quorate/protocol';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { DurabilityLog } from './durability-log.ts';

function write(sequence: number): DurableWrite {
  const put = PutRequest.create({ key: Buffer.from('key'), value: Buffer.alloc(100) });
  const session = { session: 7n, sequence, firstIncomplete: 1, nonce: 1 };
  return { write: { author: undefined, session, operation: { $case: 'put', put } }, timestamp: sequence };
}

class World {
  readonly disk = new MemoryDisk({ random: seededRandom(1) });
  readonly #random = seededRandom(2);

  async open(): Promise<DurabilityLog> {
    return DurabilityLog.open({
      fileSystem: new MemoryFileSystem(this.disk),
      directory: '/',
      random: this.#random,
    });
  }
}

function sequencesOf({ recovered }: DurabilityLog): number[] {
  return recovered.map((each) => each.write?.session?.sequence ?? 0);
}

test('writes survive a restart in their order, and writes that arrive together share a sync', async () => {
  const world = new World();
  const log = await world.open();
  await Promise.all([log.add([write(1), write(2)]), log.add([write(3)]), log.add([write(4)])]);
  await log.close();
  const reopened = await world.open();
  assert.deepEqual(sequencesOf(reopened), [1, 2, 3, 4]);
  await reopened.add([write(5)]);
  await reopened.close();
  assert.deepEqual(sequencesOf(await world.open()), [1, 2, 3, 4, 5]);
});

test('writes that are not needed any more leave the disk, but none before an older one that is needed', async () => {
  const world = new World();
  const log = await world.open();
  const writes = Array.from({ length: 1_000 }, (_, index) => write(index + 1));
  for (const each of writes) await log.add([each]);
  for (const each of writes.slice(0, 500)) log.remove(each);
  for (const each of writes.slice(600)) log.remove(each);
  await log.add([write(1_001)]);
  await log.close();
  const reopened = await world.open();
  const left = sequencesOf(reopened);
  assert.ok(left.length < 750, `${left.length} are left`);
  for (let sequence = 501; sequence <= 600; sequence += 1) assert.ok(left.includes(sequence));
  await reopened.close();
});

test('writes leave the disk while others arrive all the time', async () => {
  const world = new World();
  const log = await world.open();
  const lane = async (first: number): Promise<void> => {
    for (let sequence = first; sequence <= 20_000; sequence += 2) {
      const each = write(sequence);
      await log.add([each]);
      log.remove(each);
    }
  };
  await Promise.all([lane(1), lane(2)]);
  world.disk.losePower();
  const { length } = sequencesOf(await world.open());
  assert.ok(length < 8_000, `${length} writes are left`);
});

test('a write that is removed before it is on the disk holds nothing back', async () => {
  const world = new World();
  const log = await world.open();
  const writes = Array.from({ length: 600 }, (_, index) => write(index + 1));
  for (const each of writes) {
    const adding = log.add([each]);
    log.remove(each);
    await adding;
  }
  await log.close();
  const reopened = await world.open();
  assert.ok(reopened.recovered.length < 300, `${reopened.recovered.length} are left`);
  await reopened.close();
});
