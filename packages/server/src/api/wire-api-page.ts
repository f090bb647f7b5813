import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { declarations, storeErrors } from '@quorate/api';

const protoFolder = 'packages/protocol/proto/quorate/';
const root = new URL('../../../../', import.meta.url);

/** The errors of client sessions, with what a client does about them. */
const sessionErrors = {
  'session-expired':
    'Open another session. Retry there only if no earlier attempt may have had an effect: else the outcome is unknown.',
  'answer-lost': 'The write has taken effect. Do not retry it.',
  'out-of-order': 'Retry behind the retry of the predecessor, or without naming one that has ended.',
  'too-many-answers': 'Wait for earlier answers, raise `FIRST_INCOMPLETE`, and retry.',
  'too-many-sessions': 'Retry `Open` later, and close sessions that you do not need.',
  'request-finished': 'Fix the client: it sent a write below its own `FIRST_INCOMPLETE`.',
  'session-shared': 'Fix the client: two writes had one sequence number.',
} as const;

/**
 * Returns `docs/reference/wire-api.md` with its tables regenerated. Each table stands between two Markdown link
 * definitions, which are not rendered.
 */
export function withWireApiTables(page: string): string {
  const tables = { methods: methodTable(), errors: errorTable() };
  return Object.entries(tables).reduce((text, [name, table]) => {
    const between = new RegExp(`(?<=^\\[generated ${name}\\]: #\\n).*?(?=^\\[end of ${name}\\]: #$)`, 'ms');
    assert.match(text, between, `docs/reference/wire-api.md has no place for the table of ${name}`);
    return text.replace(between, () => `\n${table}\n`);
  }, page);
}

function methodTable(): string {
  const declared = declaredMethods();
  const rows = declarations
    .filter(({ rpc }) => rpc.path.startsWith('/quorate.'))
    .map(({ rpc: { path, requestStream }, access, routes: [route] }) => {
      const method = declared.get(path);
      assert(method !== undefined, `no .proto file has ${path}`);
      const notes = [
        // The first sentence. The linked file has the rest.
        method.comment.replace(/(?<=\.) .*/, ''),
        requestStream ? 'A stream in both directions.' : '',
        access.needs === 'root' ? 'Needs the role `root`.' : '',
        route === undefined ? '' : `JSON: \`${route}\``,
      ];
      const link = `[\`${path.slice(1)}\`](../../${protoFolder}${method.file})`;
      return `| ${link} | ${notes.filter((note) => note !== '').join(' ')} |\n`;
    });
  return `| Method | What it does |\n|---|---|\n${rows.join('')}`;
}

/** The file and the comment of each method in Quorate's .proto files, by its path. No file has two services. */
function declaredMethods(): Map<string, { readonly file: string; readonly comment: string }> {
  const methods = new Map<string, { readonly file: string; readonly comment: string }>();
  const folder = new URL(protoFolder, root);
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!name.endsWith('.proto')) continue;
    const file = name.replaceAll('\\', '/');
    const text = readFileSync(new URL(file, folder), 'utf8');
    const service = `${/^package (.+);/m.exec(text)?.[1]}.${/^service (\w+)/m.exec(text)?.[1]}`;
    for (const [, lines = '', method] of text.matchAll(/((?:^ *\/\/.*\n)*)^ *rpc (\w+)/gm)) {
      const comment = lines
        .replaceAll(/^ *\/\//gm, '')
        .replaceAll('\n', '')
        .trim();
      assert(comment !== '', `${file} does not say what ${method} does`);
      methods.set(`/${service}/${method}`, { file, comment });
    }
  }
  return methods;
}

function errorTable(): string {
  const rows = Object.entries(sessionErrors).map(([code, advice]) => {
    const { status, message } = storeErrors[code as keyof typeof sessionErrors];
    return `| \`${status.toUpperCase().replaceAll('-', '_')}\`: "${message}" | ${advice} |\n`;
  });
  return `| Status and message | What to do |\n|---|---|\n${rows.join('')}`;
}
