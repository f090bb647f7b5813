import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { mkdtemp, mkdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import type { AuditEvent } from '@quorate/api';
import { RecordingLogger } from '@quorate/api/testing';
import { ManualClock } from '@quorate/replica/testing';
import { until } from '../testing/until.ts';
import { AuditLog } from './audit-log.ts';

describe('the audit log', () => {
  let directory: string;
  let file: string;
  let clock: ManualClock;
  let logger: RecordingLogger;
  let log: AuditLog;

  beforeEach(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'quorate-audit-'));
    await mkdir(path.join(directory, 'logs'));
    file = path.join(directory, 'logs', 'audit.json');
    clock = new ManualClock();
    logger = new RecordingLogger();
    log = await AuditLog.open({ path: file, calls: 'changes', clock, logger });
  });

  afterEach(async () => {
    await log.close();
    assert.equal(clock.pendingTimers, 0);
    await rm(directory, { recursive: true });
  });

  /** The names in the events of the file. A line about losses counts as their number. */
  const read = async (from = file): Promise<readonly unknown[]> => {
    const lines = (await readFile(from, 'utf8')).split('\n');
    assert.equal(lines.pop(), '');
    return lines.map((line) => JSON.parse(line)).map(({ request, lost }) => lost ?? request.name);
  };

  test('has every call in order, and nobody else may read it', async () => {
    const names = Array.from({ length: 1000 }, (_, number) => `${number}`);
    for (const name of names) log.record(event(name));
    await log.close();
    assert.deepEqual(await read(), names);
    if (process.platform !== 'win32') assert.equal((await stat(file)).mode & 0o777, 0o600);
    log.record(event('too late'));
  });

  test('goes on in a new file after it was renamed', async () => {
    log.record(event('first'));
    const old = `${file}.1`;
    await until('the first line is written', () => statSync(file).size > 0);
    await rename(file, old);
    log.record(event('second'));
    await log.close();
    assert.deepEqual([await read(old), await read()], [['first'], ['second']]);
  });

  test('keeps lines while it cannot be written, and says so once', async () => {
    await rename(path.dirname(file), path.join(directory, 'away'));
    log.record(event('kept'));
    await until(
      'the failure is reported',
      () => logger.count('cannot be written, will try again: ENOENT') === 1,
    );
    await clock.advance(10_000);
    log.record(event('kept as well'));
    await rename(path.join(directory, 'away'), path.dirname(file));
    await clock.advance(1_000);
    await until('it is written', () => logger.count('can be written again') === 1);
    assert.equal(logger.count('cannot be written'), 1);
    assert.deepEqual(await read(), ['kept', 'kept as well']);
  });

  test('tries once more when it is closed, and says if that was in vain', async () => {
    await rename(path.dirname(file), path.join(directory, 'away'));
    log.record(event('missing'));
    await until('the failure is reported', () => logger.count('cannot be written') === 1);
    await log.close();
    assert.equal(logger.count('the last calls are missing'), 1);
    assert.equal(clock.pendingTimers, 0);
  });

  test('loses the newest calls beyond a limit, and has their number', async () => {
    const long = 'x'.repeat(250);
    for (let calls = 0; calls < 50_000; calls += 1) log.record(event(long));
    await until('there is room again', () => statSync(file).size > 0);
    log.record(event('next'));
    await log.close();
    const names = await read();
    const kept = names.filter((name) => name === long).length;
    assert(kept > 10_000 && kept < 50_000, `${kept}`);
    assert.deepEqual(names.slice(-2), [50_000 - kept, 'next']);
    assert.equal(logger.count(`has lost ${50_000 - kept} calls`), 1);
  });

  test('refuses a file that cannot be written at the start', async () => {
    const options = { path: `${directory}/absent/audit.json`, calls: 'all', clock, logger } as const;
    await assert.rejects(AuditLog.open(options), { code: 'not-writable', message: /audit-log .* ENOENT/ });
  });
});

function event(name: string): AuditEvent {
  return {
    user: 'root',
    address: undefined,
    method: '/etcdserverpb.Auth/UserAdd',
    request: { name, password: 'secret' },
    status: 'ok',
  };
}
