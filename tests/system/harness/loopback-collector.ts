/** The first process in a namespace of `runWithLoopbackOnly`. It runs the command beside the collector, and prints the result. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { networkInterfaces } from 'node:os';
import { buffer, json } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { runCommand } from './command.ts';
import { collectorUrl, type IsolatedResult } from './loopback-only.ts';

type Task = { command: string[]; directory: string; environment: Record<string, string> };

assert.deepEqual(Object.keys(networkInterfaces()), ['lo'], 'the command must have no network');
const { command, directory, environment } = (await json(process.stdin)) as Task;

const collected: string[] = [];
const collector = createServer((request, response) => {
  buffer(request).then(
    (body) => {
      const isZipped = request.headers['content-encoding'] === 'gzip';
      collected.push(`${request.url} ${(isZipped ? gunzipSync(body) : body).toString()}`);
      response.end('{}');
    },
    // A process was killed while it sent the request.
    (error: unknown) => collected.push(`${request.url} ${String(error)}`),
  );
});
const { hostname, port } = new URL(collectorUrl);
await once(collector.listen(Number(port), hostname), 'listening');

// If the command hangs, `timeout` also kills the processes that it has started.
const limited = ['--verbose', '--signal=KILL', '300', ...command];
const result = await runCommand('timeout', limited, { directory, environment, timeoutMs: 360_000 });
collector.close().closeAllConnections();
console.log(JSON.stringify({ ...result, collected } satisfies IsolatedResult));
