import { Buffer } from 'node:buffer';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';

/** A socket address holds a path of at most 107 bytes on Linux, and 103 on macOS and the BSDs. */
const pathMaxBytes = 103;
const pipeName = /^\\\\[.?]\\pipe\\/;

/**
 * Calls `use` with a name under which the system can bind or connect to the socket file at `path`. The name is valid only
 * during that call. If no such name can be made, `use` gets `path`, and so reports the error of the system.
 *
 * Node.js has no Unix sockets on Windows. There the file contains the name of a named pipe.
 */
export function withSocketPath<Result>(path: string, use: (name: string) => Result): Result {
  if (process.platform === 'win32') return use(pipeName.test(path) ? path : (pipeIn(path) ?? path));
  if (Buffer.byteLength(path) <= pathMaxBytes) return use(path);
  using directory = shortDirectory(dirname(path));
  return use(directory === null ? path : `${directory.path}/${basename(path)}`);
}

/**
 * Calls `connect`, which opens one connection, out of sight of the HTTP mocks nock and MSW. They take over every socket, report
 * `connect` or `secureConnect` at once, and really connect only after the first write, when a name from `withSocketPath` has
 * expired. Both exempt their own connections through this global.
 */
export function unmocked<Result>(connect: () => Result): Result {
  const exemption: { run?(work: () => Result): Result } | undefined = Reflect.get(
    globalThis,
    '__MSW_INTERNAL_CONNECTION_CONTEXT',
  );
  return exemption?.run === undefined ? connect() : exemption.run(connect);
}

function pipeIn(file: string): string | null {
  const name = unlessRefused(() => readFileSync(file, 'utf8'));
  return name !== null && pipeName.test(name) ? name : null;
}

/** A short alias of a directory: its descriptor in /proc, or else a symbolic link in a private temporary directory. */
function shortDirectory(directory: string): ({ readonly path: string } & Disposable) | null {
  return unlessRefused(() => {
    if (process.platform === 'linux' && existsSync('/proc/self/fd')) {
      const descriptor = openSync(directory, 'r');
      return { path: `/proc/self/fd/${descriptor}`, [Symbol.dispose]: () => closeSync(descriptor) };
    }
    // The temporary directory of a user of macOS has a long path itself.
    const parent = mkdtempSync('/tmp/quorate-');
    symlinkSync(resolve(directory), `${parent}/link`);
    return { path: `${parent}/link`, [Symbol.dispose]: () => rmSync(parent, { recursive: true }) };
  });
}

/** Null if a system call fails, for example because the file does not exist yet. */
function unlessRefused<Result>(work: () => Result): Result | null {
  try {
    return work();
  } catch (error) {
    if (typeof error === 'object' && error !== null && 'syscall' in error) return null;
    throw error;
  }
}
