import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { Command } from './command.ts';
import { CommandParser } from './command-parser.ts';

const numRuns = 2_000 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const valueMaxBytes = 50;

/** Words and pieces of commands, so that many inputs come close to valid ones. */
const word = fc.oneof(
  fc.constantFrom(
    ...['get', 'gets', 'gat', 'set', 'add', 'append', 'cas', 'incr', 'delete', 'touch', 'flush_all', 'stats'],
    ...['mg', 'ms', 'md', 'ma', 'me', 'mn', 'key', 'noreply', 'v', 'b', 'q', 'Zm9v', 'N0', 'C5', 'T-1', 'MA'],
    ...['0', '1', '3', '49', '51', '100', '-1', '4294967296', '18446744073709551616', '2147483647'],
  ),
  fc.string({ maxLength: 5 }),
);
const piece = fc.oneof(
  fc.array(word, { maxLength: 7 }).map((words) => `${words.join(' ')}\r\n`),
  fc.constantFrom('\r\n', '\n', 'abc\r\n', ' ', 'x'.repeat(60), 'k'.repeat(2_100), 'get '),
);
const stream = fc.array(piece, { maxLength: 12 }).map((pieces) => Buffer.from(pieces.join(''), 'latin1'));

/** All commands until the connection would be closed. */
function parse(chunks: readonly Buffer[]): Command[] {
  const parser = new CommandParser(valueMaxBytes);
  const commands: Command[] = [];
  for (const chunk of chunks) {
    parser.push(chunk);
    for (let command = parser.next(); command !== null; command = parser.next()) {
      commands.push(command);
      if (command.kind === 'quit') return commands;
    }
  }
  return commands;
}

function cut(bytes: Buffer, places: readonly number[]): Buffer[] {
  const ends = places.map((place) => place % (bytes.length + 1)).toSorted((one, other) => one - other);
  return [...ends, bytes.length].map((end, index) => bytes.subarray(ends[index - 1] ?? 0, end));
}

test('commands do not depend on how their bytes are divided into packets, and no data is too large', () => {
  fc.assert(
    fc.property(stream, fc.array(fc.nat(), { maxLength: 8 }), (bytes, places) => {
      const commands = parse([bytes]);
      // Where a line that is too long ends depends on the packets.
      const isTooLong = (found: readonly Command[]): boolean => found.at(-1)?.kind === 'quit';
      const divided = parse(cut(bytes, places));
      if (isTooLong(commands) || isTooLong(divided)) return;
      assert.deepEqual(divided, commands);
      for (const command of commands) {
        if (command.kind === 'store') assert.ok(command.data.length <= valueMaxBytes);
      }
    }),
    { numRuns },
  );
});
