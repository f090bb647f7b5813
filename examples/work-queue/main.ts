/**
 * Starts a member and four worker processes, and gives them three tasks. One succeeds, one needs a retry, and one
 * kills three workers before the fourth gives it up. It takes no input, and ends by itself:
 *
 *     node main.ts
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openMember } from 'quorate';
import { WorkQueue } from './work-queue.ts';

const dataDir = await mkdtemp(join(tmpdir(), 'work-queue-'));
const member = await openMember({ dataDir, listenClientUrls: ['http://127.0.0.1:0'] });
await member.ready;
const queue = new WorkQueue(member.client);
const inputs = ['easy', 'flaky', 'poison'];
for (const input of inputs) await queue.add(input, input);
const results = await queue.results.liveMap();

const program = fileURLToPath(new URL('./worker.ts', import.meta.url));
const workers = Array.from({ length: 4 }, () =>
  spawn(process.execPath, [...process.execArgv, program, ...member.clientUrls], { stdio: 'inherit' }),
);
// Without workers no more results can come, so their end also ends the loop.
const ended = Promise.all(workers.map((worker) => once(worker, 'exit'))).then(() => results.close());
for await (const { current } of results.latest()) if (current.size === inputs.length) break;

for (const id of inputs)
  console.log(`${id}:`, results.current.get(id) ?? 'the workers ended without a result');
if (results.current.size < inputs.length) process.exitCode = 1;
for (const worker of workers) worker.kill();
await ended;
await member.close();
await rm(dataDir, { recursive: true });
