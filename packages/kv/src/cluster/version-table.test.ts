import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AuthRoleAddRequest } from '@quorate/protocol';
import { clusterVersionMax } from '../commands/cluster-version.ts';
import { type CommandBody, decodeCommand, encodeCommand } from '../commands/command.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { restoredContent, summarizeSnapshot } from '../snapshot/snapshot-restoration.ts';
import { Store } from '../store.ts';
import { StoreDriver } from '../testing/store-driver.ts';

const raise = (version: number, isNilext = false): CommandBody => ({
  $case: 'raiseVersion',
  raiseVersion: { version, isNilext },
});
const turn = (isOn: boolean): CommandBody => ({ $case: 'switchNilext', switchNilext: { isOn } });
const openSession: CommandBody = { $case: 'openSession', openSession: { id: 1n, idleMs: 60_000 } };
const roleAdd = AuthRoleAddRequest.create({ name: 'reader' });
const addRole: CommandBody = { $case: 'authChange', authChange: { change: { $case: 'roleAdd', roleAdd } } };

function chunksOf(store: Store): Uint8Array[] {
  const snapshot = store.openSnapshot();
  const chunks = [...snapshot.chunks()];
  snapshot.close();
  return chunks;
}

async function* streamOf(chunks: Uint8Array[]) {
  yield* chunks;
}

function versionsOf({ versions }: Store) {
  return [versions.clusterVersion, versions.formatVersion, versions.isNilext];
}

for (const [what, commands, expected] of [
  ['keys', [], [1, 1, null]],
  ['a session', [openSession], [2, 1, null]],
  ['a role', [addRole], [2, 1, null]],
  ['a raise', [raise(3)], [3, 3, false]],
  ['a raise, and then a lower one', [raise(3), raise(2), openSession], [3, 3, false]],
  ['a raise in the mode nilext, and another', [raise(3, true), raise(3)], [3, 3, true]],
  ['a later raise, which keeps the mode', [raise(3, true), raise(4)], [4, 4, true]],
  ['nilext turned on', [raise(3), turn(true)], [3, 3, true]],
  ['nilext turned off', [raise(3, true), turn(false)], [3, 3, false]],
] as const) {
  test(`a store with ${what} has the same version after a restart, in a snapshot and in a restored backup`, async () => {
    const engine = new MemoryEngine();
    const driver = new StoreDriver(Store.open(engine));
    driver.put('key', 'value');
    for (const command of commands) {
      driver.apply(command);
      // A snapshot commits, so that the engine has each state.
      chunksOf(driver.store);
    }
    assert.deepEqual(versionsOf(driver.store), expected);

    const chunks = chunksOf(driver.store);
    assert.deepEqual([...(chunks[0] ?? [])], [1, expected[1], 0, 0, 0], 'the first chunk has the format');
    assert.deepEqual(versionsOf(Store.open(engine)), expected);

    const restoration = { appliedIndex: 1, appliedTerm: 1, bumpRevision: 0, markCompacted: false };
    const restored: Uint8Array[] = [];
    for await (const chunk of restoredContent(() => streamOf(chunks), restoration)) restored.push(chunk);
    assert.deepEqual(restored[0], chunks[0]);
    assert.equal((await summarizeSnapshot(streamOf(restored))).formatVersion, expected[1]);
    const other = Store.open(new MemoryEngine());
    await other.install(streamOf(restored), async () => undefined);
    assert.deepEqual(versionsOf(other), expected);
  });
}

test('a raise beyond this release cannot be read, and the error says what to do', () => {
  const data = encodeCommand({ requestId: undefined, body: raise(clusterVersionMax + 1) });
  const reason = `the cluster has version ${clusterVersionMax + 1}, .* up to ${clusterVersionMax}: upgrade this member`;
  assert.throws(() => decodeCommand(data), new RegExp(reason));
});
