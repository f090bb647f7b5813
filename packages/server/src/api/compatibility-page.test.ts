import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { methodDescriptions } from '@quorate/api';

const page = readFileSync(new URL('../../../../docs/reference/compatibility.md', import.meta.url), 'utf8');

/** The sections of the page by their headings. */
const sections = new Map(
  page.split('\n## ').map((text) => [text.slice(0, text.indexOf('\n')), text] as const),
);

test('docs/reference/compatibility.md has every method in one section, and names the missing ones as missing', () => {
  // Our own services are no part of etcd's API.
  const etcds = methodDescriptions.filter(({ path }) => !path.startsWith('/quorate.'));
  for (const { path } of etcds) {
    const name = path.replace(/^.*\.(\w+\/\w+)$/, '$1');
    const found = [...sections].filter(([, text]) => text.includes(`\`${name}\``));
    // The handler of Downgrade says that there is nothing to prepare.
    const isBuilt = name !== 'Maintenance/Downgrade';
    assert.equal(found.length, 1, `${name} stands in ${found.length} sections`);
    assert.equal(found[0]?.[0] === 'Missing', !isBuilt, name);
  }
});
