/** What the compiler accepts and refuses in a program that sets `strict`, and no further checks. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const root = join(import.meta.dirname, '../..');

const declarations = `
  import type { HeldLock, JobRun, JsonForm, LeaderTerm, Leadership, Lock, QuorateClient, Tx, Values, WriteOptions } from '@quorate/client';
  import { z } from 'zod';
  declare const client: QuorateClient, tx: Tx, view: Values<number>, leadership: Leadership;
  declare const lock: Lock | null, revision: number | undefined, passed: WriteOptions & { ifRevision?: number };
  declare const context: HeldLock | LeaderTerm | JobRun;
  declare function read<Value>(): Promise<JsonForm<Value>>;
  interface Task { readonly name: string; tags?: readonly string[]; at: [number, string]; parts: Task[]; data: unknown }
  type Tree = Date | Tree[];
  type Json = string | Json[] | { [name: string]: Json };
  declare class User { name: string; greet(): string }
`;

/** Compiles each statement as a line of one program, and returns the message for each, or '' if it compiles. */
async function compile(statements: readonly string[]): Promise<string[]> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-types-'));
  try {
    await symlink(join(root, 'node_modules'), join(folder, 'node_modules'));
    const lines = [declarations.replaceAll('\n', ';'), ...statements.map((statement) => `{ ${statement} }`)];
    await writeFile(join(folder, 'program.mts'), lines.join('\n'));
    const flags =
      '--noEmit --strict --skipLibCheck --allowImportingTsExtensions --module nodenext --target esnext --types node --customConditions quorate-source';
    const command = [join(root, 'node_modules/typescript/bin/tsc'), ...flags.split(' '), 'program.mts'];
    const { stdout } = spawnSync(process.execPath, command, { cwd: folder, encoding: 'utf8' });
    const errors = stdout.split(/\n(?! )/);
    const [ofDeclarations, ...messages] = lines.map((_, index) =>
      errors.filter((error) => error.startsWith(`program.mts(${index + 1},`)).join('\n'),
    );
    assert.equal(ofDeclarations, '');
    return messages;
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Each statement has the message that it must cause, or null. */
async function assertMessages(cases: readonly (readonly [string, RegExp | null])[]): Promise<void> {
  const messages = await compile(cases.map(([statement]) => statement));
  for (const [index, [statement, expected]] of cases.entries())
    assert.match(messages[index], expected ?? /^$/, `${statement}: ${messages[index]}`);
}

test('the compiler refuses a guard that may be undefined, and still names a misspelt option', () => {
  // biome-ignore format: a table
  const ofOneKey = [
    "client.put('k', 'v', ", "client.set('k', 'v', ", "client.expire('k', 1, ", "client.increment('k', 1, ",
    "client.remove('k', ", "client.delete('k', ", "view.put('k', 1, ", "view.delete('k', ", "view.expire('k', 1, ",
    "view.update('k', () => 1, ", "tx.put('k', 'v', ", "tx.delete('k', ", "tx.increment('k', 1, ",
    "view.in(tx).put('k', 1, ", "view.in(tx).delete('k', ",
  ];
  // biome-ignore format: a table
  const others = [
    "client.putIfMissing('k', 'v', ", "client.deleteRange({ prefix: '' }, ", 'client.putMany([], ', 'client.transact(() => 1, ',
    'client.transaction().commit(', "leadership.proclaim('v', ", "view.putIfMissing('k', 1, ",
  ];
  return assertMessages([
    ...[...ofOneKey, ...others].flatMap((call) => [
      [
        `${call}{ held: lock?.held })`,
        /Type 'Comparison \| undefined' is not assignable to type 'Comparison'/,
      ],
      [`${call}{ helds: lock!.held })`, /'helds' does not exist.*Did you mean to write 'held'/],
      ...[
        '',
        'context',
        'passed',
        'lock ? { held: lock.held } : {}',
        '{ ...(lock && { held: lock.held }) }',
      ].map((options) => [`${call}${options})`, null]),
    ]),
    ...ofOneKey.flatMap((call) => [
      [`${call}{ ifRevision: revision })`, /Type 'number \| undefined' is not assignable to type 'number'/],
      [
        `const options = { ifRevision: revision }; ${call}options)`,
        /'undefined' is not assignable to type 'number'/,
      ],
      [`${call}{ ...context, ifRevision: revision ?? 0 })`, null],
    ]),
    ['const result: number = await client.transact<number>(() => 1, context)', null],
    [
      "const options: Parameters<QuorateClient['put']>[2] = { ttlSeconds: 1 }; client.put('k', 'v', options)",
      null,
    ],
  ]);
});

test('a view without a schema reads the JSON form of its type', () =>
  assertMessages([
    ["(await client.values<{ at: Date }>('a/').get('k'))!.at < new Date()", /types 'string' and 'Date'/],
    ["client.values<{ at: Date }>('a/').update('k', (old) => old ?? { at: new Date() })", null],
    ["const dates: Values<{ at: Date }> = client.values('a/')", /'string' is not assignable to type 'Date'/],
    ["const tasks: Values<Task> = client.values<Task>('a/')", null],
    ["const tasks: Values<Task> = client.values('a/')", null],
    ["const all: Values<Json> = client.values<Json>('a/')", null],
    ["const all: Values = client.values('a/')", null],
    ["const at: Date | undefined = await client.values('a/', z.coerce.date()).get('k')", null],
    [
      'const value: { at?: string | null; url: string }[] = await read<{ at?: Date | null; url: URL }[]>()',
      null,
    ],
    ['const pair: readonly [string, number] = await read<readonly [Date, number]>()', null],
    ['const byName: Record<string, string> = await read<Record<string, Date>>()', null],
    ['const tree: Json = await read<Tree>()', null],
    ['const value: object = await read<object>()', null],
    ['(await read<any>()).anything', null],
    ['(await read<User>()).greet()', /Cannot invoke/],
    ['(await read<Buffer>()).readUInt8()', /'readUInt8' does not exist/],
  ]));
