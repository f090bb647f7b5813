import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import { ServerError } from '@quorate/server/errors';
import { cloneError, reviveError } from './cloned-error.ts';
import { ProgramChannel, unreadMax } from './program-channel.ts';
import { counter } from './thread-messages.ts';

function setUp(context) {
  const { port1, port2 } = new MessageChannel();
  context.after(() => port1.close());
  const counters = new Int32Array(new SharedArrayBuffer(8));
  const read = () => {
    const messages = [];
    for (let next = receiveMessageOnPort(port2); next; next = receiveMessageOnPort(port2))
      messages.push(next.message);
    counters[counter.unread] -= messages.length;
    return messages;
  };
  return { channel: new ProgramChannel(port1, counters), counters, read };
}

test('the lines that wait for a blocked program are bounded, leave room for errors, and their loss is reported', (context) => {
  const { channel, read } = setUp(context);
  const logger = channel.logger();
  for (let line = 0; line < 3 * unreadMax; line += 1) logger.info({}, 'routine');
  for (let line = 0; line < 3 * unreadMax; line += 1) logger.error({}, 'trouble');
  channel.reportDropped();
  const counts = Object.entries(Object.groupBy(read(), ({ message }) => message)).map(([key, all]) => [
    key,
    all.length,
  ]);
  assert.deepEqual(Object.fromEntries(counts), { routine: unreadMax, trouble: unreadMax });
  channel.reportDropped();
  channel.reportDropped();
  assert.match(
    read()
      .map(({ message }) => message)
      .join('\n'),
    new RegExp(`^dropped ${4 * unreadMax} lines[^\\n]*$`),
  );
});

test('a line keeps its bindings, its fields and its error, and is not sent below the level of the logger', (context) => {
  const { channel, counters, read } = setUp(context);
  counters[counter.lowestLevel] = 2;
  const logger = channel.logger().child({ component: 'backup' });
  const cause = Object.assign(new Error('no space'), { code: 'ENOSPC' });
  logger.debug({}, 'hidden');
  logger.warn(
    { id: 7n, nested: { work: () => 1 }, err: new ServerError('disk-full', 'full', cause) },
    'shown',
  );
  const [{ bindings, fields, err }, ...others] = read();
  assert.deepEqual(
    [bindings, fields, others],
    [[{ component: 'backup' }], { id: 7n, nested: '[object Object]' }, []],
  );
  const error = reviveError(err, { ServerError });
  assert.ok(error instanceof ServerError);
  assert.deepEqual(
    [error.name, error.code, error.message, error.cause.code],
    ['ServerError', 'disk-full', 'full', 'ENOSPC'],
  );
});

test('an error of an internal class keeps the name of that class, which pino logs as its type', () => {
  class ReplicaError extends Error {
    name = 'ReplicaError';
  }
  const error = reviveError(cloneError(new ReplicaError('refused', { cause: new Error('gone') })));
  assert.deepEqual([error.constructor.name, error.name], ['ReplicaError', 'ReplicaError']);
  assert.equal(error.cause.constructor, Error);
});
