import { setImmediate } from 'node:timers/promises';

/** The messages of the process warnings that `code` causes. They are not printed. */
export async function warningsOf(code: () => unknown): Promise<string[]> {
  const messages: string[] = [];
  const listeners = process.listeners('warning');
  process.removeAllListeners('warning').on('warning', ({ message }) => messages.push(message));
  try {
    await code();
    // Node.js emits a warning in the next tick.
    await setImmediate();
    return messages;
  } finally {
    process.removeAllListeners('warning');
    for (const listener of listeners) process.on('warning', listener);
  }
}
