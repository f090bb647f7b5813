import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { test } from 'node:test';
import { Guests } from './guests.ts';

test('guests that leave together cost the others no line, and the next heartbeat has the new ranks', async () => {
  const guests = new Guests([], {
    guestsChanged: () => guests.publish({}, true),
    askedForHandover: assert.fail,
  });
  const connect = async (openedMs: number) => {
    const lines: string[] = [];
    const write = (line: Buffer, _encoding: string, done: () => void): void => {
      lines.push(String(line));
      done();
    };
    const socket = new Duplex({ read: () => undefined, write });
    guests.accept(socket);
    socket.push(
      `${JSON.stringify({ mayHost: true, capabilities: [], backups: [], displacedBackups: [], openedMs })}\n`,
    );
    await once(socket, 'data');
    return { socket, lines };
  };
  const [oldest, ...newer] = [await connect(1), await connect(2), await connect(3)];
  assert.equal(oldest.lines.splice(0).at(-1), '{"rank":2}\n');
  await Promise.all(newer.map(async ({ socket }) => once(socket.destroy(), 'close')));
  guests.publish({}, true);
  assert.deepEqual(oldest.lines, ['{"rank":0}\n']);
});
