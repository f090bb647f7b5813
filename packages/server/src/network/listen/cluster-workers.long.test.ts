import assert from 'node:assert/strict';
import cluster from 'node:cluster';
import { once } from 'node:events';
import { test } from 'node:test';
import { SystemClock } from '../../platform/system-clock.ts';
import { ServerError } from '../../server-error.ts';
import { Listener } from './listener.ts';

const clock = new SystemClock();

async function listen(url: string): Promise<Listener> {
  return Listener.open({ urls: [url], option: 'test', connectionsMax: 1, clock });
}

/** A worker runs this file, listens at the URL, and answers with the URL that it has got, or with the code of its error. */
async function listenInWorker(url: string): Promise<unknown> {
  const [answer]: unknown[] = await once(cluster.fork({ LISTEN_URL: url }), 'message');
  return answer;
}

if (cluster.isPrimary) {
  cluster.setupPrimary({ exec: import.meta.filename });
  test('two workers of node:cluster do not share a port', async (context) => {
    context.after(() => {
      for (const worker of Object.values(cluster.workers ?? {})) worker?.process.kill();
    });
    const probe = await listen('http://127.0.0.1:0');
    const url = probe.urls.join();
    await probe.close(clock, 0);
    assert.equal(await listenInWorker(url), url);
    assert.equal(await listenInWorker(url), 'port-in-use');
  });
} else {
  try {
    const listener = await listen(process.env['LISTEN_URL'] ?? '');
    process.send?.(listener.urls.join());
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    process.send?.(error.code);
  }
}
