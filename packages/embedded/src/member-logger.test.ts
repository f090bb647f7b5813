import assert from 'node:assert/strict';
import { Console } from 'node:console';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { advice, logged, setting } from '@quorate/text';
import { createLogger } from '@quorate/server';
import { configure } from './member-configuration.ts';
import { memberLogger } from './member-logger.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { OptionWords } from './option-words.ts';

function logSome(given: Omit<OpenMemberOptions, 'dataDir'>): void {
  const options = { dataDir: 'data', name: 'a', ...given };
  const logger = memberLogger(options, configure(options), new OptionWords({})).child({ component: 'raft' });
  logger.trace({}, 'committed');
  logger.info({ term: 2 }, 'now leader');
  logger.error(...logged({ err: new Error('disk full') }, advice`correct ${setting('initial-cluster')}`));
}

function printed(settings: NonNullable<OpenMemberOptions['settings']>): string {
  let text = '';
  const stream = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      text += chunk.toString();
      done();
    },
  });
  logSome({ logger: new Console(stream), settings });
  return text;
}

test('a console gets lines of text, from the level in the settings on', () => {
  const usual = 'quorate a: now leader\nquorate a: correct members: disk full\n';
  assert.equal(printed({}), usual);
  assert.equal(printed({ 'log-level': 'trace' }), `quorate a: committed\n${usual}`);
  assert.equal(printed({ 'log-level': 'warn' }), 'quorate a: correct members: disk full\n');
});

test('a logger of pino gets fields, and keeps its own level', () => {
  const lines: string[] = [];
  const stream = { write: (line: string) => lines.push(line) };
  logSome({ logger: createLogger({ name: 'a', logLevel: 'trace', logFormat: 'json' }, stream) });
  assert.equal(lines.length, 3);
  assert.match(lines[1] ?? '', /"component":"raft".*"term":2,"msg":"now leader"/);
  assert.match(lines[2] ?? '', /"msg":"correct members"/);
});
