// Builds and packs the package `quorate` under its published name into dist/published, and prints the file.
import { join } from 'node:path';
import './build.ts';
import { publishedNameOf, readRootManifest } from './publication.ts';
import { dist, root } from './root-package.ts';
import { packStaged } from './stage.ts';

console.log(packStaged(root, join(dist, 'published'), publishedNameOf(readRootManifest())));
