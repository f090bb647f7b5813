// The script `preinstall`. To install a git URL, Yarn 1 runs `yarn install` in a temporary clone named `*.prepare`, and
// packs that. It refuses the workspaces of a public package and ignores package-lock.json. So npm builds the clone first,
// and leaves Yarn the manifest of the packed file. Everywhere else this does nothing.
import { execSync } from 'node:child_process';
import { rmSync } from 'node:fs';

const { npm_config_user_agent: agent = '', ...env } = process.env;

if (agent.startsWith('yarn/1.') && /\.[0-9a-f]{40}\.prepare$/.test(process.cwd())) {
  const run = (command) =>
    execSync(command, { env: { ...env, npm_config_loglevel: 'error' }, stdio: 'inherit' });
  run('npm ci --prefer-offline --include=dev --include=optional');
  run('npm run build');
  run(`npm exec -- node --eval "require('./release/stage.ts').stripManifest('.')"`);
  run(
    `npm exec -- node --eval "m = require('./release/manual.ts'); m.removeDeadLinks('.', m.packedFiles('.'))"`,
  );
  rmSync('node_modules', { recursive: true });
}
