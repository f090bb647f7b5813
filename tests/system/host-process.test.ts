// Quorate is imported only after the first look at the process, because an import may change it too.
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createRequire, syncBuiltinESMExports } from 'node:module';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import v8 from 'node:v8';

/** What a library could change for the whole process. */
function processState(): unknown {
  const shared = [globalThis, Reflect, Symbol, Object.prototype, Array.prototype, BigInt.prototype, Error];
  return {
    properties: shared.map((each) => Reflect.ownKeys(each)),
    listeners: process.eventNames().map((name) => [name, process.listenerCount(name)]),
    environment: { ...process.env },
    v8Flags: v8.cachedDataVersionTag(),
    directory: process.cwd(),
    title: process.title,
    exitCode: process.exitCode,
    priority: getPriority(),
    stackTraceLimit: Error.stackTraceLimit,
    poolSize: Buffer.poolSize,
    listenersMax: EventEmitter.defaultMaxListeners,
  };
}

test('an embedded member changes nothing in the process of its host', async (context) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-host-'));
  context.after(() => rm(dataDir, { recursive: true }));
  const used: string[] = [];
  v8.setFlagsFromString = (flags) => void used.push(flags);
  syncBuiltinESMExports();
  Reflect.set(globalThis, 'gc', () => used.push('gc'));
  // The first use of `fetch` adds its dispatcher to the globals.
  await fetch('data:,');
  const before = processState();

  const { openMember } = await import('quorate');
  await using member = await openMember({
    dataDir,
    listenClientUrls: ['http://127.0.0.1:0'],
    settings: { 'auto-tls': true },
  });
  const { QuorateClient } = await import('@quorate/client');
  await using client = new QuorateClient({ endpoints: member.clientUrls, timeoutMs: 120_000 });
  // `quorate serve` forces a collection after answers of this size.
  await client.put('large', new Uint8Array(1024 * 1024));
  for (let count = 0; count < 10; count += 1) await client.get('large');
  assert.match(await (await fetch(`${member.clientUrls[0]}/metrics`)).text(), /^process_cpu_seconds_total /m);

  assert.deepEqual(used, []);
  assert.deepEqual(processState(), before);
  const requireAsServer = createRequire(new URL('../../packages/server/package.json', import.meta.url));
  const { register } = requireAsServer('prom-client') as { register: { getMetricsAsArray(): unknown[] } };
  assert.deepEqual(register.getMetricsAsArray(), []);
});
