/** Tests `npm run scenarios`, and follows its page. */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { runScenarios } from '../scenarios/run-scenarios.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const page = 'docs/getting-started/scenarios.md';

test('a scenario runs alone, in the mode that is asked for, and tells its steps', async () => {
  const guide = new Guide(page);
  const output = await guide.succeeds(`${guide.block('npm run scenarios').trim()} --replication vanilla`);
  assert.match(output, /3 members run in the mode vanilla\.\n +(m\d) leads in term \d+\.\n[^]* is killed /);
  assert.match(output, /\nScenario +vanilla\n2 catch-up +passed in \d+ s\n\n1 passed, 0 failed\.\n$/);
});

test('SIGTERM ends the members, and removes their directories', async () => {
  await using directory = await TemporaryDirectory.create();
  const main = join(import.meta.dirname, '../scenarios/main.ts');
  await using runner = new RunningCommand(process.execPath, [main, 'one-leader'], { TMPDIR: directory.path });
  await runner.prints(/leads in term/);
  const logs = (await readdir(directory.path, { recursive: true })).filter((file) => /m\d\.log$/.test(file));
  const texts = await Promise.all(logs.map((file) => readFile(join(directory.path, file), 'utf8')));
  const urls = texts.map((text) => /http:\/\/127\.0\.0\.1:\d+/.exec(text)?.[0] ?? assert.fail(text));
  assert.equal(urls.length, 3);
  await runner.stop();
  await runner.prints(/Interrupted/);
  assert.deepEqual(await readdir(directory.path), []);
  for (const url of urls) {
    await eventually('the member has ended', () =>
      assert.rejects(fetch(url), (error: Error) => /ECONNREFUSED/.test(String(error.cause))),
    );
  }
});

test('a test that fails, crashes, is skipped or is not found fails its scenario', async () => {
  const file = 'tests/scenarios/sample-outcomes.ts';
  const scenarios = ['passes', 'fails', 'crashes', 'is skipped', 'is missing'].map((name, index) => ({
    number: index + 1,
    name,
    title: name,
    tests: [{ file, name }],
  }));
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  assert.equal(await runScenarios({ scenarios, modes: ['nilext'] }, print, new AbortController().signal), 1);
  const output = lines.join('\n');
  assert.match(output, /The mode is nilext\.[^]*on purpose[^]*ended with 3[^]*was skipped[^]*was not found/);
  assert.match(output, /1 passes +passed.*(\n\d .*FAILED.*){4}\n\n1 passed, 4 failed\.$/);
});

test('the first scenarios by hand', async () => {
  await using directory = await TemporaryDirectory.create();
  const guide = new Guide(page, directory.path);
  const [kills, restart] = guide.blocks('kill -9', 'quorate serve');
  await using up = guide.start(`quorate up --base-port ${await freePortRange(6)}`);
  await up.prints(/Ready: /);
  const leader = /Ready: (m\d) leads/.exec(up.output)?.[1] ?? '';
  const pidOf = (name: string): string =>
    new RegExp(`^  ${name} .* (\\d+)$`, 'm').exec(up.output)?.[1] ?? assert.fail(up.output);
  const script = kills
    .replace('LEADER', pidOf(leader))
    .replace('FOLLOWER', pidOf(leader === 'm2' ? 'm3' : 'm2'))
    .replaceAll('quorate put', '$& --timeout=120s');
  const { code, stdout, stderr } = await guide.run(script);
  assert.match(stdout, /^(OK, revision \d+\n){2}$/, stderr);
  assert.equal(code, 4, stderr);

  const command = restart.trim().replace('m1', leader);
  await up.prints(new RegExp(RegExp.escape(command)));
  await using _restarted = guide.start(command);
  assert.equal(await guide.succeeds('quorate get color --timeout=120s'), 'green');
  await up.stop();
});
