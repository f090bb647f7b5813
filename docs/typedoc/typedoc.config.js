// The API reference has a page for each export of the package quorate, and for each class and interface.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Converter, PageEvent, ReflectionKind } from 'typedoc';

const root = join(import.meta.dirname, '../..');
const { name, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

/** What a program imports, such as `quorate/testing`, by the file of its source. */
const modules = new Map(
  Object.entries(exports)
    .filter(([, target]) => typeof target === 'object')
    .map(([path, target]) => [join(root, target['quorate-source']), `${name}${path.slice(1)}`]),
);

function fitToTheSite({ converter, renderer }) {
  converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
    if (!reflection.kindOf(ReflectionKind.Module)) return;
    const [file] = context.getSymbolFromReflection(reflection).declarations;
    reflection.name = modules.get(join(file.fileName));
  });
  // The site shows HTML as text.
  renderer.on(PageEvent.END, (page) => {
    page.contents = page.contents.replaceAll(/<a id="[^"]*"><\/a> ?/g, '');
  });
}

// oxlint-disable-next-line import/no-default-export -- TypeDoc looks for it.
export default {
  name: 'API reference',
  entryPoints: [...modules.keys()],
  plugin: ['typedoc-plugin-markdown', fitToTheSite],
  out: '../api',
  readme: 'none',
  // `npm run check` does that, with the compiler of the workspace.
  skipErrorChecking: true,
  disableSources: true,
  excludeExternals: true,
  excludeInternal: true,
  membersWithOwnFile: ['Class', 'Interface'],
  groupOrder: ['Classes', 'Functions', 'Variables', 'Interfaces', '*'],
  hidePageHeader: true,
  hideBreadcrumbs: true,
  pageTitleTemplates: { member: '{name}' },
  useCodeBlocks: true,
  parametersFormat: 'table',
  classPropertiesFormat: 'table',
  interfacePropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table',
  typeDeclarationFormat: 'table',
};
