import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { RandomStream } from '@quorate/raft/testing';
import { succeed } from '../../system/harness/command.ts';
import { eventually } from '../../system/harness/eventually.ts';
import { TemporaryDirectory } from '../../system/harness/temporary-directory.ts';

const pageBytes = 4096;
/** With these, ext4 flushes as little by itself as it can: not every five seconds, and not before a rename. */
const mountOptions = 'loop,data=writeback,commit=600,noauto_da_alloc,noinit_itable,noatime';
/** Unmounts, which frees the loop device. If its input ends without a line, this process has died, and the image goes too. */
const unmountScript = 'read line || rm -f "$0.img" "$0.img.copy"; umount --lazy "$0"';

/** Why this machine cannot make a `VolatileDisk`, or false if it can. */
export async function missingVolatileDisks(): Promise<string | false> {
  const needs = 'power losses need Linux, root, loop devices and mkfs.ext4';
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return needs;
  await using directory = await TemporaryDirectory.create();
  try {
    await (await VolatileDisk.create(join(directory.path, 'probe')))[Symbol.asyncDispose]();
    return false;
  } catch (error) {
    return `${needs}: ${String(error)}`;
  }
}

/**
 * An ext4 file system in an image file. What nobody has flushed is only in the page cache of the mounted file system. So
 * a copy of the image is the disk as a power loss would leave it.
 */
export class VolatileDisk implements AsyncDisposable {
  readonly #path: string;
  readonly #image: string;
  readonly #unmounter: ChildProcess;

  /** Makes the directory `path`, and mounts the new image `path.img` there. */
  static async create(path: string): Promise<VolatileDisk> {
    fs.mkdirSync(path, { mode: 0o700 });
    await using stack = new AsyncDisposableStack();
    const unmounter = spawn('sh', ['-c', unmountScript, path], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    const disk = stack.use(new VolatileDisk(path, unmounter));
    await succeed('mkfs.ext4', ['-q', '-b', String(pageBytes), '-J', 'size=4', disk.#image, '2G']);
    await disk.#mount();
    stack.move();
    return disk;
  }

  private constructor(path: string, unmounter: ChildProcess) {
    this.#path = path;
    this.#image = `${path}.img`;
    this.#unmounter = unmounter;
  }

  /** Flushes random pages, and all names and sizes, as the kernel may do at any time. */
  flushSomePages(random: RandomStream): void {
    // A direct read makes the kernel write the page first. It needs aligned memory, which a resizable buffer has.
    const page = new Uint8Array(new ArrayBuffer(pageBytes, { maxByteLength: pageBytes }));
    for (const entry of fs.readdirSync(this.#path, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const file = fs.openSync(join(entry.parentPath, entry.name), fs.constants.O_DIRECT);
      try {
        const { size } = fs.fstatSync(file);
        for (let at = 0; at < size; at += pageBytes) {
          if (random.chance(0.5)) fs.readSync(file, page, 0, pageBytes, at);
        }
      } finally {
        fs.closeSync(file);
      }
    }
    // The flush of any changed file commits the whole journal.
    fs.writeFileSync(join(this.#path, 'lost+found/commit'), 'x', { flush: true });
  }

  /** Forgets what was not flushed. No process may have a file open. */
  async losePower(): Promise<void> {
    const copy = `${this.#image}.copy`;
    await eventually('the image does not change while it is copied', async () => {
      const before = this.#activity();
      await succeed('cp', ['--sparse=always', this.#image, copy]);
      const after = this.#activity();
      if (after.writes !== before.writes || after.inFlight > 0) throw new Error('the kernel wrote to it');
    });
    await succeed('umount', [this.#path]);
    fs.rmSync(this.#image);
    fs.renameSync(copy, this.#image);
    await this.#mount();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#unmounter, 'exit');
    this.#unmounter.stdin?.end('\n');
    await ended;
  }

  async #mount(): Promise<void> {
    await succeed('mount', ['-t', 'ext4', '-o', mountOptions, this.#image, this.#path]);
  }

  /** The kernel's counters for the loop device. */
  #activity(): { readonly writes: number; readonly inFlight: number } {
    const { dev } = fs.statSync(this.#path);
    const device = `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
    const fields = fs.readFileSync(`/sys/dev/block/${device}/stat`, 'utf8').trim().split(/\s+/);
    return { writes: Number(fields[4]), inFlight: Number(fields[8]) };
  }
}
