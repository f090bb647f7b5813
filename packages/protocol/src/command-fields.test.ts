import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { MessageDescriptor } from '../descriptors.ts';
import { readDescriptors } from '../generate.ts';

const command = 'quorate.command.v1.Command';

/** The cluster version of each field, by its full name. */
const listed = new Map<string, number>(
  readFileSync(new URL('../command-fields.txt', import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => /^\d/.test(line))
    .flatMap((line) => {
      const [version, message, ...fields] = line.trim().split(' ');
      return fields.map((field) => [`${message}.${field}`, Number(version)] as const);
    }),
);

const messages = new Map<string, MessageDescriptor>();
function collect(scope: string, found: readonly MessageDescriptor[] = []): void {
  for (const message of found) {
    messages.set(`${scope}.${message.name}`, message);
    collect(`${scope}.${message.name}`, message.nestedType);
  }
}
for (const file of readDescriptors().file) collect(file.package, file.messageType);

/** The fields of a message, and of all that it can contain. */
function fieldsWithin(root: string): Set<string> {
  const fields = new Set<string>();
  const reached = new Set([root]);
  for (const name of reached) {
    for (const field of messages.get(name)?.field ?? []) {
      fields.add(`${name}.${field.name}`);
      if (field.typeName !== undefined) reached.add(field.typeName.slice(1));
    }
  }
  return fields;
}

test('every field that can reach the log has a cluster version', () => {
  const declared = fieldsWithin(command);
  const hint =
    'give each a new version in packages/protocol/command-fields.txt: docs/internals/cluster-versions.md has the steps';
  assert.deepEqual([...declared.difference(listed)], [], hint);
  assert.deepEqual([...new Set(listed.keys()).difference(declared)], [], 'old logs have these fields');
});

test('no field is newer than the field of the command that contains it', () => {
  const newer = (messages.get(command)?.field ?? []).flatMap(({ name, typeName = '' }) => {
    const version = listed.get(`${command}.${name}`) ?? 0;
    return [...fieldsWithin(typeName.slice(1))].filter((field) => (listed.get(field) ?? 0) > version);
  });
  const lookedFor =
    /\.(IncrementRequest\.\w+|PutWithTtlRequest\.\w+|request_increment|request_put_with_ttl|for_keys|has_default_retention|history_start|HistoryStart\.\w+|predecessors|Predecessors\.\w+|Compare\.count|reserve_level|turn|Turn\.\w+)$/;
  assert.deepEqual(
    newer.filter((field) => !lookedFor.test(field)),
    [],
    '`versionOfCommand` of @quorate/kv must look for these; then name them here',
  );
});
