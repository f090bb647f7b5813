import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { checkPeerVersion, warnOfPeerMajor } from './peer-version.ts';

const projects = mkdtempSync(join(tmpdir(), 'quorate-peers-'));
after(() => rmSync(projects, { recursive: true }));

type Caller = (work: () => void) => void;

/** A function of a file in a project that has this version of the package `some-peer`. */
function projectWith(version: string | null): Caller {
  const project = mkdtempSync(join(projects, 'project-'));
  for (const folder of ['src', 'node_modules/some-peer'])
    mkdirSync(join(project, folder), { recursive: true });
  if (version !== null) {
    writeFileSync(join(project, 'node_modules/some-peer/package.json'), JSON.stringify({ version }));
  }
  const file = join(project, 'src/call.cjs');
  writeFileSync(file, 'module.exports = (work) => { work(); };');
  return createRequire(file)(file) as Caller;
}

const check = (): void => checkPeerVersion('SomeAdapter', 'some-peer', '4.4.1');

test('an older peer is refused, with both versions', () => {
  for (const version of ['3.9.9', '4.3.10', '4.4.0', '4.0.0-beta.5']) {
    assert.throws(() => projectWith(version)(check), {
      message: `SomeAdapter needs some-peer 4.4.1 or newer, but ${version} is installed: upgrade some-peer`,
    });
  }
});

test('a newer peer, a prerelease of one, and a missing peer are accepted', () => {
  for (const version of ['4.4.1', '4.4.1-rc.1', '4.10.0', '5.0.0-alpha.0', '10.0.0', null]) {
    assert.doesNotThrow(() => projectWith(version)(check));
  }
});

test('an old copy does no harm if a caller has a newer one', () => {
  const [old, recent] = [projectWith('3.0.0'), projectWith('4.6.0')];
  assert.doesNotThrow(() => old(() => recent(check)));
  assert.doesNotThrow(() => recent(() => old(check)));
});

test('another major version of a peer gives a warning, and is not refused', (context) => {
  const warn = context.mock.method(process, 'emitWarning', () => undefined);
  for (const version of ['5.58.0', '6.0.0', '6.12.1', '7.0.0-beta.1', '60.0.0', null])
    projectWith(version)(() => warnOfPeerMajor('SomeAdapter', 'some-peer', 6));
  assert.deepEqual(
    warn.mock.calls.map(
      ({ arguments: [message] }) => /some-peer 6, but (\S+) is installed/.exec(String(message))?.[1],
    ),
    ['5.58.0', '7.0.0-beta.1', '60.0.0'],
  );
});
