import { existsSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { succeed } from './command.ts';

const root = join(import.meta.dirname, '../../..');

/** Makes a repository at `clone` with the files of the checkout as they are now, committed or not. Returns its path. */
export async function cloneOfCheckout(clone: string): Promise<string> {
  const { stdout } = await succeed('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard']);
  for (const name of stdout.split('\0').filter((each) => each !== '' && existsSync(join(root, each)))) {
    await cp(join(root, name), join(clone, name));
  }
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  for (const args of [['init'], ['add', '--all'], [...author, 'commit', '--message=all']]) {
    await succeed('git', args, { directory: clone });
  }
  return clone;
}
