import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type AcceptedDifference, type Amendment, amend } from './difference.ts';
import { isUnchanged, publicNames, relocate, testPaths, usesPublicEntrance } from './released-file.ts';
import { judge, type Verdict } from './verdict.ts';

const difference: AcceptedDifference = {
  releases: ['0.2.0'],
  file: 'a.test.ts',
  kind: 'wrong-result',
  reason: 'Why it differs.',
  tests: { one: [] },
};
const list = [difference];

function amending(name: string, amendment: Amendment): AcceptedDifference[] {
  return [{ ...difference, tests: { [name]: [amendment] } }];
}

function verdictOf(differences: readonly AcceptedDifference[], failure: string | null): Verdict {
  return judge(
    [{ release: '0.2.0', path: 'src/a.test.ts', tests: [{ name: 'one', failure }] }],
    differences,
    [],
  );
}

function problemsOf(
  release: string,
  name: string,
  failure: string | null,
  completeReleases: readonly string[] = [],
): readonly string[] {
  return judge([{ release, path: 'src/a.test.ts', tests: [{ name, failure }] }], list, completeReleases)
    .problems;
}

test('a failure is accepted only for the listed release and test', () => {
  assert.deepEqual(problemsOf('0.2.0', 'one', 'why'), []);
  assert.deepEqual(problemsOf('0.3.0', 'one', 'why'), ['Differs: 0.3.0 src/a.test.ts: one\nwhy']);
  assert.deepEqual(problemsOf('0.2.0', 'two', 'why'), ['Differs: 0.2.0 src/a.test.ts: two\nwhy']);
});

test('an entry is a problem if its test passes, or if a complete run lacks it', () => {
  assert.match(problemsOf('0.2.0', 'one', null).join(), /^Passes, but is listed/);
  assert.match(problemsOf('0.2.0', 'two', null, ['0.2.0']).join(), /^Did not run, but is listed/);
  assert.deepEqual(problemsOf('0.2.0', 'two', null), []);
});

test('a run that is complete for one release does not miss the tests of another', () => {
  assert.deepEqual(problemsOf('0.3.0', 'two', null, ['0.3.0']), []);
});

test('an accepted difference counts as passed, and a test with a problem does not', () => {
  const totalsOf = (...failures: (string | null)[]): number[] => {
    const tests = ['one', 'two'].map((name, index) => ({ name, failure: failures[index] ?? null }));
    const { passed, problems } = judge([{ release: '0.2.0', path: 'src/a.test.ts', tests }], list, []);
    return [passed, problems.length];
  };
  assert.deepEqual(totalsOf('why', null), [2, 0]);
  assert.deepEqual(totalsOf('why', 'why'), [1, 1]);
  assert.deepEqual(totalsOf(null, null), [1, 1]);
});

test('an amended test must pass', () => {
  const amended = amending('one', { replace: 'old', with: 'new' });
  assert.deepEqual(verdictOf(amended, null), { passed: 1, accepted: 1, changes: [], problems: [] });
  assert.deepEqual(verdictOf(amended, 'why').problems, [
    'Differs, although it is amended: 0.2.0 src/a.test.ts: one\nwhy',
  ]);
});

test('a change of behaviour is named while it lasts', () => {
  const changed = [{ ...difference, kind: 'changed-behaviour' } as const];
  assert.deepEqual(verdictOf(changed, 'why').changes, ['Programs of 0.2.0: Why it differs.']);
  assert.deepEqual(verdictOf(changed, null).changes, []);
  assert.deepEqual(verdictOf(list, 'why').changes, []);
});

test('an amendment changes only its test in its release, and must match there', () => {
  const textWith = (word: string): string =>
    [
      "test('one more', () => {\n  old();\n});",
      `describe('suite', () => {\n  test('one', () => {\n    ${word}(() => {\n    });\n    ${word}();\n  });`,
      "  test('two', () => {\n    old(other);\n  });\n});",
    ].join('\n');
  const amended = (release: string, name: string, replace: string): string =>
    amend(textWith('old'), release, 'src/a.test.ts', amending(name, { replace, with: '$&' }));
  assert.equal(amended('0.2.0', 'one', 'old'), textWith('$&'));
  assert.equal(amended('0.3.0', 'one', 'old'), textWith('old'));
  assert.throws(() => amended('0.2.0', 'one', 'other'), /has no test "one" that contains: other$/);
  assert.throws(() => amended('0.2.0', 'three', 'old'), /has no test "three"/);
});

test('a file that has only moved to another stage of CI is unchanged, and still belongs to a release', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'quorate-released-'));
  await writeFile(join(root.path, 'a.test.ts'), 'quick');
  await writeFile(join(root.path, 'a.long.test.ts'), 'slow');
  for (const ending of ['.test.ts', '.long.test.ts']) {
    for (const text of ['quick', 'slow']) assert.equal(isUnchanged(text, `a${ending}`, root.path), true);
    assert.equal(isUnchanged('older', `a${ending}`, root.path), false);
    assert.equal(isUnchanged('quick', `b${ending}`, root.path), false);
    assert.match(`tests/system/lease-commands${ending}`, testPaths);
    assert.match(`packages/cli/src/a${ending}`, testPaths);
  }
});

test('a test of internals alone is left out', () => {
  const internal = "import { backoff } from './backoff.ts';\n";
  assert.equal(usesPublicEntrance(internal), false);
  assert.equal(usesPublicEntrance(`${internal}import { type QuorateClient } from './client.ts';`), false);
  assert.equal(usesPublicEntrance(`${internal}import { QuorateClient } from './client.ts';`), true);
  assert.equal(usesPublicEntrance("import { execFile } from 'node:child_process';"), true);
});

test('an old test gets public names from the entry point, follows renamed files, and keeps its lines', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'quorate-released-'));
  const source = join(root.path, 'packages/client/src');
  await mkdir(source, { recursive: true });
  await writeFile(join(source, 'index.ts'), "export const open = 'public';");
  await writeFile(join(source, 'new.ts'), "export const limit = 'renamed';");
  const moves = {
    names: publicNames(() => "export { open, type Options } from './open.ts';"),
    files: new Map([['packages/client/src/old.ts', 'packages/client/src/new.ts']]),
  };
  const text = [
    "import {\n  open as start,\n  type Options,\n} from './open.ts';",
    "import { limit } from './old.ts';",
    "import { gone } from './gone.ts';",
    'export default [start, limit, gone, import.meta.dirname];',
  ].join('\n');
  const code = relocate(text, 'packages/client/src/a.test.ts', root.path, moves);
  assert.equal(code.split('\n').length, text.split('\n').length);
  const loaded = await import(`data:text/javascript,${encodeURIComponent(code)}`);
  assert.deepEqual(loaded.default, ['public', 'renamed', undefined, source]);
});
