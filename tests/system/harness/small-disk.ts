import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';

/** A value for `skip` of a test that mounts a `SmallDisk`. */
export const cannotMount: string | false =
  process.getuid?.() === 0 ? false : 'only root may mount a file system';

/** A small file system, mounted at a directory until disposal. */
export class SmallDisk implements AsyncDisposable {
  readonly path: string;
  readonly #ballast: string;

  private constructor(path: string) {
    this.path = path;
    this.#ballast = join(path, 'ballast');
  }

  static async mount(path: string, size: string): Promise<SmallDisk> {
    await mkdir(path, { recursive: true });
    const { status, stderr } = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', path]);
    assert.equal(status, 0, String(stderr));
    return new SmallDisk(path);
  }

  /** Fills the file system completely. */
  async fill(): Promise<void> {
    const file = await open(this.#ballast, 'a');
    try {
      for (;;) await file.write(Buffer.alloc(64 * 1024));
    } catch (error) {
      assert.equal(Reflect.get(error as object, 'code'), 'ENOSPC');
    } finally {
      await file.close();
    }
    assert.equal((await statfs(this.path)).bavail, 0);
  }

  async free(): Promise<void> {
    await rm(this.#ballast);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    spawnSync('umount', ['-l', this.path]);
  }
}
