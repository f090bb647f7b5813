import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { test } from 'node:test';
import { Guests } from './guests.ts';

const introduction = {
  pid: 9,
  release: '2.0.0',
  mayHost: true,
  capabilities: [],
  backups: [],
  displacedBackups: [],
  openedMs: 1,
};

/** A host that publishes this state. `connect` adds a guest, which has sent an empty line and these messages. */
function hostWith(state: object) {
  const guests = new Guests([], {
    guestsChanged: () => guests.publish(state, true),
    askedForHandover: assert.fail,
  });
  const connect = async (...messages: object[]) => {
    const lines: string[] = [];
    const write = (line: Buffer, _encoding: string, done: () => void): void => {
      if (String(line) !== '\n') lines.push(String(line));
      done();
    };
    const socket = new Duplex({ read: () => undefined, write });
    guests.accept(socket);
    socket.push(`\n${messages.map((message) => `${JSON.stringify(message)}\n`).join('')}`);
    await once(socket, 'data');
    return { socket, lines };
  };
  return { guests, connect };
}

test('guests that leave together cost the others no line, and the next heartbeat has the new ranks', async () => {
  const { guests, connect } = hostWith({});
  const open = async (openedMs: number) => connect({ ...introduction, openedMs });
  const [oldest, ...newer] = [await open(1), await open(2), await open(3)];
  assert.equal(oldest.lines.splice(0).at(-1), '{"rank":2}\n');
  await Promise.all(newer.map(async ({ socket }) => once(socket.destroy(), 'close')));
  guests.publish({}, true);
  assert.deepEqual(oldest.lines, ['{"rank":0}\n']);
});

for (const mayHost of [true, false]) {
  test(`a process before 2.0.0 with mayHost: ${mayHost} gets only a refusal, and neither a rank nor a handover`, async () => {
    const { guests, connect } = hostWith({ pid: 7, release: '3.0.0', isOpen: false, failure: null });
    const asks = { capabilities: ['backup'], asksForHandover: true };
    const { lines } = await connect({ ...introduction, ...asks, mayHost, release: undefined });
    const message =
      'this process runs a release before 2.0.0, and cannot share the data directory with release 3.0.0 in process 7: upgrade all processes to 2.0.0 first, or stop all of them and upgrade them together';
    assert.deepEqual(
      lines.map((line) => JSON.parse(line)),
      [{ pid: 7, release: '3.0.0', isOpen: true, failure: { message, code: 'locked' } }],
    );
    assert.deepEqual(guests.introductions, []);
  });
}

test('a command gets the state after any message, and without one after five heartbeats', async () => {
  const { guests, connect } = hostWith({ pid: 7 });
  assert.deepEqual((await connect({})).lines, ['{"pid":7}\n']);
  const { lines } = await connect();
  for (let beats = 0; beats < 5; beats += 1) {
    assert.deepEqual(lines, []);
    guests.beat();
    guests.publish({ pid: 7 }, true);
  }
  assert.deepEqual(lines, ['{"pid":7}\n']);
});
