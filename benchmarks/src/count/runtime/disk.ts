import { once } from 'node:events';
import fs from 'node:fs';
import { Worker } from 'node:worker_threads';
import type { Agenda } from './agenda.ts';

type Written = (error: null, count: number) => void;

/** Makes the writes to the log, and the requests to the engine's threads, tasks of the agenda. The files stay real. */
export function scheduleDiskWork(agenda: Agenda): void {
  const { open } = fs;
  // Whether a direct write is accepted depends on the file system. A flush only costs time.
  const ignoredFlags = fs.constants.O_DIRECT | fs.constants.O_DSYNC;
  Object.assign(fs, {
    open: (path: string, flags: unknown, ...rest: unknown[]): unknown =>
      Reflect.apply(open, fs, [path, typeof flags === 'number' ? flags & ~ignoredFlags : flags, ...rest]),
    write(file: number, bytes: Uint8Array, offset: number, length: number, position: number, done: Written) {
      agenda.add(() => done(null, fs.writeSync(file, bytes, offset, length, position)));
    },
  });
  // Node.js does not list these two among its active resources, so `EventLoop` would not wait for them.
  Object.assign(fs.promises, {
    readFile: async (...parts: Parameters<typeof fs.readFileSync>) => fs.readFileSync(...parts),
    writeFile: async (...parts: Parameters<typeof fs.writeFileSync>) => fs.writeFileSync(...parts),
  });

  // oxlint-disable-next-line typescript/unbound-method -- It is called with its worker below.
  const { postMessage } = Worker.prototype;
  // A thread of the engine answers each request with one message.
  Worker.prototype.postMessage = function (this: Worker, ...request) {
    agenda.add(async () => {
      this.ref();
      postMessage.apply(this, request);
      await once(this, 'message');
      this.unref();
    });
  };
}
