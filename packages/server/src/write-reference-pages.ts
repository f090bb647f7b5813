import { readFileSync, writeFileSync } from 'node:fs';
import { gatewayRoutes } from '@quorate/api';
import { withWireApiTables } from './api/wire-api-page.ts';
import { etcdFlagsPage } from './configuration/etcd-flags-page.ts';
import { referencePage } from './configuration/reference-page.ts';
import { metricsPage } from './observability/metrics/metrics-page.ts';

// Run by `npm run generate --workspace=@quorate/server`.
const docs = new URL('../../../docs/reference/', import.meta.url);
writeFileSync(new URL('configuration.md', docs), referencePage());
writeFileSync(new URL('etcd-flags.md', docs), etcdFlagsPage());
writeFileSync(new URL('metrics.md', docs), metricsPage());
const wireApi = new URL('wire-api.md', docs);
writeFileSync(wireApi, withWireApiTables(readFileSync(wireApi, 'utf8')));
writeFileSync(
  new URL('../../protocol/src/json/gateway-routes.ts', import.meta.url),
  `// Generated from the declarations in @quorate/api by "npm run generate". Do not edit.

/** The paths of the JSON gateway and their methods. */
export const gatewayRoutes: Readonly<Record<string, string>> = {
${[...gatewayRoutes].map(([route, path]) => `  '${route}': '${path}',\n`).join('')}};
`,
);
