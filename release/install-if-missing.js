// The scripts `prestart`, `pretest` and `prescenarios`, which let their commands work alone in a fresh clone. This runs on the
// machine's own Node.js. The main script then finds the pinned one, because npm starts a new shell for it.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';

const root = new URL('..', import.meta.url);

// npm writes this file last, so an interrupted installation counts as missing.
if (!existsSync(new URL('node_modules/.package-lock.json', root))) {
  console.error('Nothing is installed in this clone yet, so "npm ci" runs first.');
  // Windows starts npm only through a shell. With NODE_ENV=production, npm would omit the pinned Node.js.
  const { error, status } = spawnSync('npm ci --include=dev', { cwd: root, shell: true, stdio: 'inherit' });
  if (error !== undefined) throw error;
  process.exitCode = status ?? 1;
}
