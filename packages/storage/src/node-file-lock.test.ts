import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { NodeFileLock } from './node-file-lock.ts';

const skip = process.platform === 'win32';

test('a link at lock.pid is replaced, and its target is neither written nor created', {
  skip,
}, async (context) => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'quorate-'));
  context.after(() => fs.rmSync(folder, { recursive: true }));
  const [lock, kept] = [join(folder, 'lock'), join(folder, 'kept')];
  fs.writeFileSync(kept, 'text');
  for (const target of ['kept', 'missing', '.', 'lock.pid']) {
    fs.symlinkSync(target, `${lock}.pid`);
    const result = await NodeFileLock.take(lock);
    assert.equal(result.kind, 'acquired');
    assert.equal(fs.readFileSync(`${lock}.pid`, 'utf8'), `${process.pid}\n`);
    await result.lock.release();
    assert.deepEqual(fs.readdirSync(folder).sort(), ['kept', 'lock']);
    assert.equal(fs.readFileSync(kept, 'utf8'), 'text');
  }
});
