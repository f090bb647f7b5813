// The script `prepare`, which is the only one that npm runs before it packs a dependency from git. npm also runs it for
// `npm ci` and `npx quorate` in a clone, where the sources run as they are and nothing needs to be built.
import { realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const project = process.env.npm_config_local_prefix;
const root = fileURLToPath(new URL('..', import.meta.url));

if (project === undefined || realpathSync(project) !== realpathSync(root)) await import('./build.ts');
