/** What the commands and the client say when a member is in protected mode. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommand } from '@quorate/cli/testing';
import { TestFrontend } from '@quorate/server/testing/frontend';

const patient = '--timeout=5m';

test('a refused command names the ways on, and does not blame a user or a role', async () => {
  await using frontend = await TestFrontend.open();
  frontend.remoteAddress = '10.0.0.7';
  const { code, stderr } = await runCommand(['put', 'a', 'b', `--endpoints=${frontend.url}`, patient]);
  assert.equal(code, 1);
  assert.match(
    stderr,
    /^quorate: protected mode: .*--allow-anonymous if you trust the network\. \S+#protected-mode /,
  );
});

test('doctor does not take a member in protected mode for a lost one', async (t) => {
  await using frontend = await TestFrontend.open();
  frontend.remoteAddress = '10.0.0.7';
  // The first connection lists the members, as through a loopback URL.
  t.mock.method(frontend, 'disguise').mock.mockImplementationOnce((socket) => socket);
  const { code, stdout, stderr } = await runCommand(['doctor', `--endpoints=${frontend.url}`, patient]);
  assert.deepEqual([code, stdout], [1, '']);
  assert.match(stderr, /^quorate: \S+: protected mode: /);
});
