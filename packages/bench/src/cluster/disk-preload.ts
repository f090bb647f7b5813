import type { ChildProcess } from 'node:child_process';
import { on } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from './cluster-error.ts';

const fileName = 'slow-disk.cjs';
const confirmationTimeoutMs = 30_000;

/**
 * The module that a member loads before its own code, so the product needs no switch for faults. It holds back the calls
 * that flush a file of the log: on Linux the writes, because the files have O_DSYNC. It is a text, so that every bundle
 * contains it.
 */
const source = `
const fs = require('node:fs');
const path = require('node:path');
if (require('node:worker_threads').isMainThread && process.send !== undefined) {
  const flushName = process.platform === 'linux' ? 'write' : 'fdatasync';
  const { open, [flushName]: flush } = fs;
  const isOfLog = new Map();
  const held = new Set();
  let delayMs = 0;
  fs.open = (file, ...rest) => {
    const callback = rest.pop();
    open(file, ...rest, (error, descriptor) => {
      isOfLog.set(descriptor, path.basename(path.dirname(String(file))) === 'log');
      callback(error, descriptor);
    });
  };
  fs[flushName] = Object.defineProperties((...args) => {
    if (delayMs === 0 || !isOfLog.get(args[0])) return flush(...args);
    const release = () => {
      clearTimeout(timer);
      held.delete(release);
      flush(...args);
    };
    const timer = setTimeout(release, delayMs);
    held.add(release);
  }, Object.getOwnPropertyDescriptors(flush));
  require('node:module').syncBuiltinESMExports();
  process.on('message', (message) => {
    if (message.flushDelayMs === undefined) return;
    delayMs = message.flushDelayMs;
    if (delayMs === 0) for (const release of held) release();
    process.send('flush-delay-set');
  });
}
`;

/** Writes the module into a directory. Resolves to the environment of a process of Node.js that loads it. */
export async function writeDiskPreload(directory: string): Promise<NodeJS.ProcessEnv> {
  const file = join(directory, fileName);
  await writeFile(file, source);
  const options = `${process.env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(file)}`;
  return { ...process.env, NODE_OPTIONS: options.trim() };
}

/**
 * Delays each flush of the log of a member that has loaded the module. 0 releases the flushes that wait. Rejects with a
 * ClusterError if the member does not confirm it.
 */
export async function setFlushDelay(member: ChildProcess, flushDelayMs: number): Promise<void> {
  const messages = on(member, 'message', { signal: AbortSignal.timeout(confirmationTimeoutMs) });
  member.send({ flushDelayMs });
  try {
    for await (const [message] of messages) if (message === 'flush-delay-set') return;
  } catch (cause) {
    throw new ClusterError(
      `a member did not confirm the fault of its disk: it has ended, or its runtime ignores NODE_OPTIONS and has not loaded ${fileName}`,
      { cause },
    );
  }
}
