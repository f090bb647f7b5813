/** Follows the guide to idempotent requests from its text. */
import assert from 'node:assert/strict';
import { symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember } from 'quorate';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

test('duplicate orders take effect once, and refused orders store nothing', async () => {
  await using directory = await TemporaryDirectory.create();
  await symlink(join(import.meta.dirname, '../../node_modules'), join(directory.path, 'node_modules'));
  const dataDir = join(directory.path, 'data');
  await using member = await openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'] });
  const { port } = new URL(member.clientUrls[0] ?? '');
  const guide = new Guide('docs/guides/idempotent-requests.md', directory.path, { 2379: Number(port) });
  const [program, output] = guide.blocks('function placeOrder', '{ left: 4 }');
  const run = async (code: string): Promise<string> => {
    await writeFile(join(directory.path, 'orders.mjs'), code.replace('endpoints:', 'timeoutMs: 300_000, $&'));
    return guide.succeeds('node --conditions=quorate-source orders.mjs');
  };

  assert.equal(await run(program), output);

  // The second run repeats the same orders, and adds a reused id and an order beyond the stock.
  const refused = `
    await placeOrder('ada/1', 'tea', 1).catch(({ message }) => console.log(message));
    await placeOrder('ada/3', 'tea', 5).catch(({ code }) => console.log(code));
    await client.close();`;
  assert.equal(
    await run(program.replace('await client.close();', refused)),
    `${output}this id belongs to another order\nout-of-bounds\n`,
  );
  assert.equal((await member.client.get('stock/tea'))?.text(), '4');
  assert.equal(await member.client.get('requests/ada/3'), null);
  const stored = await member.client.get('requests/ada/1');
  assert.ok(stored?.lease, 'the stored response has a TTL');
});
