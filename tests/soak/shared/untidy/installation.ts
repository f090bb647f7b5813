import assert from 'node:assert/strict';
import { chmod, chown, copyFile, cp, mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { succeed } from '../../../system/harness/command.ts';
import { installPackage } from '../../../system/harness/installed-package.ts';
import { Release } from '../../../system/harness/releases.ts';

const oldCommit = '163389ee';
const source = fileURLToPath(new URL('program.ts', import.meta.url));

export type User = { readonly uid: number; readonly gid: number };
export type ReleaseName = 'current' | '2.0.0';

/** The files of the machine, in one directory. The user `nobody` may be unable to read the checkout, so Node.js and both releases are copied. */
export class Installation {
  readonly node: string;
  /** The store's owner. */
  readonly nobody: User;
  /** The owner's folder, for the store, the backup, the journals and the logs. */
  readonly home: string;
  readonly #directory: string;

  static async create(directory: string): Promise<Installation> {
    assert.equal(process.getuid?.(), 0, 'this soak starts processes of two users, so it must run as root');
    const idOf = async (flag: string) => Number((await succeed('id', [flag, 'nobody'])).stdout);
    const installation = new Installation(directory, { uid: await idOf('-u'), gid: await idOf('-g') });
    await installation.#install();
    return installation;
  }

  private constructor(directory: string, nobody: User) {
    this.#directory = directory;
    this.node = join(directory, 'node');
    this.home = join(directory, 'home');
    this.nobody = nobody;
  }

  programOf(release: ReleaseName): string {
    return join(this.#directory, release, 'program.mjs');
  }

  /** A process starts with much less CPU if its user has a compile cache. */
  compileCacheOf({ uid }: User): string {
    return join(uid === 0 ? this.#directory : this.home, 'compile-cache');
  }

  /** Removes the installed files of the current release, runs `meanwhile`, and installs them again. */
  async reinstall(meanwhile: () => Promise<void>): Promise<void> {
    const directory = dirname(this.programOf('current'));
    await rm(join(directory, 'node_modules'), { recursive: true });
    await meanwhile();
    await succeed('npm', ['ci', '--omit=optional', '--prefer-offline', '--no-audit'], { directory });
  }

  async #install(): Promise<void> {
    process.umask(0o022);
    await chmod(this.#directory, 0o755);
    await mkdir(this.home);
    await chown(this.home, this.nobody.uid, this.nobody.gid);
    await copyFile(process.execPath, this.node);
    await installPackage(dirname(this.programOf('current')));
    await bundle(this.programOf('current'), 'quorate');
    const oldMain = (await Release.of(oldCommit)).command.at(-1) ?? '';
    const options = { recursive: true, verbatimSymlinks: true };
    await cp(join(oldMain, '../../../..'), dirname(this.programOf('2.0.0')), options);
    await bundle(this.programOf('2.0.0'), './packages/embedded/src/index.js');
  }
}

async function bundle(file: string, quorate: string): Promise<void> {
  await build({
    input: source,
    platform: 'node',
    external: ['quorate'],
    resolve: { conditionNames: ['quorate-source', 'node', 'import', 'default'] },
    output: { file, paths: { quorate } },
  });
}
