// Fails if a tag cannot be published. The workflow runs this before the gate, and without node_modules.
import { checkTag, readRootManifest } from './publication.ts';

const usage = 'Usage: npm run release -- check TAG REPOSITORY, such as v1.0.0 https://github.com/OWNER/NAME';
const [tag = '', repository = ''] = process.argv.slice(2);

try {
  if (repository === '') throw new Error(usage);
  checkTag(readRootManifest(), tag, repository);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
