import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { RawClient } from './testing/raw-client.ts';
import { TestCache } from './testing/test-cache.ts';

const isInstalled = spawnSync('memcached', ['-V']).status === 0;

/**
 * Each conversation is sent to memcached and to a member, which must give the same replies. docs/guides/memcached.md has the
 * differences, which are left out here.
 */
const longKey = 'k'.repeat(251);
const conversations: Readonly<Record<string, readonly string[]>> = {
  'set and get': [
    'set a 5 0 3\r\nabc\r\nget a\r\nget a none a\r\n  get   a  \r\nget a\nget\r\ngets\r\nget \r\n',
    'set a 4294967295 0 0\r\n\r\nget a\r\nset a 0 0 1 noreply\r\nx\r\nget a\r\nset a 0 0 1 other\r\ny\r\nget a\r\n',
    `set ${'k'.repeat(250)} 0 0 1\r\nx\r\nget ${'k'.repeat(250)}\r\nget ${longKey}\r\n`,
    `get a ${longKey}\r\n`,
    'set a 0 0\r\nset a 0 0 1 2 3\r\nset a 0 0 x\r\nset a 0 0 -1\r\nset a 0 0 3\r\nabcde\r\nset a 0 0 3\r\nabcd\r\n',
  ],
  'conditional writes': [
    'add a 1 0 1\r\nx\r\nadd a 1 0 1\r\ny\r\nget a\r\nreplace a 2 0 1\r\nz\r\nreplace none 0 0 1\r\nz\r\nget a none\r\n',
    'append a 7 9 2\r\n12\r\nprepend a 7 9 2\r\n34\r\nget a\r\nappend none 0 0 1\r\nx\r\nprepend none 0 0 1\r\nx\r\n',
    'cas none 0 0 1 5\r\nx\r\ncas a 0 0 1 999999999\r\nx\r\ncas a 0 0 1\r\n',
    'gets a\r\n',
    'cas a 0 0 1 {cas}\r\n1\r\ncas a 0 0 1 {cas}\r\n2\r\nget a\r\n',
  ],
  numbers: [
    'set n 3 0 2\r\n10\r\nincr n 5\r\ndecr n 5\r\nget n\r\ndecr n 100\r\nincr n 18446744073709551615\r\nincr n 2\r\n',
    'incr none 1\r\ndecr none 1\r\nincr n x\r\nincr n -1\r\nincr n\r\nincr n 18446744073709551616\r\nincr n 1 noreply\r\n',
    'set s 0 0 1\r\nx\r\nincr s 1\r\nset s 0 0 0\r\n\r\nincr s 1\r\nset s 0 0 2\r\n-1\r\nincr s 1\r\n',
    'set s 0 0 20\r\n18446744073709551616\r\nincr s 1\r\nset s 0 0 2\r\n 1\r\nincr s 1\r\n',
  ],
  'delete, touch and expiry': [
    'set a 0 0 1\r\nx\r\ndelete a\r\ndelete a\r\ndelete a 0\r\ndelete a 5\r\ndelete a 0 noreply\r\ndelete\r\n',
    'set a 0 0 1\r\nx\r\ntouch a 100\r\ntouch none 100\r\ntouch a x\r\ntouch a\r\ntouch a 0 noreply\r\n',
    'gat 100 a none\r\ngat x a\r\ngat\r\ngat 0\r\ngat -1 a\r\nget a\r\n',
    'set a 0 -1 1\r\nx\r\nget a\r\nset a 0 2592001 1\r\nx\r\nget a\r\nset a 0 2592000 1\r\nx\r\nget a\r\n',
  ],
  'meta get and set': [
    'ms m 3 F7 k O1\r\nfoo\r\nmg m\r\nmg m v\r\nmg m s f t k O12 v\r\nmg m v q\r\nmg none\r\nmg none q\r\nmg none k O1\r\n',
    'mg\r\nmg m v v\r\nmg m y\r\nmg m Tx\r\nmg m T\r\nmg m u v P/x/ Ly\r\nmx a\r\n',
    `mg m O${'1'.repeat(31)}\r\nmg m O${'1'.repeat(32)}\r\nmg ${longKey}\r\n`,
    'ms Zm9v 2 b\r\nhi\r\nmg foo v\r\nmg Zm9v b v k O1\r\nmg Zm9 b v\r\n',
    'ms m 2 q\r\nhi\r\nmg m v f\r\nms m\r\nms m x\r\nms m 2 MX\r\nhi\r\nms m 2 MAA\r\nhi\r\nms m 2 y\r\nhi\r\n',
    'ms m 2 ME\r\nhi\r\nms e 2 ME\r\nhi\r\nms m 2 MA\r\n!!\r\nms m 2 MP\r\n??\r\nmg m v\r\nms none 2 MR\r\nhi\r\nms none 2 MA\r\nhi\r\n',
    'mg m c\r\n',
    'ms m 1 C{cas}\r\n1\r\nms m 1 C{cas}\r\n2\r\nms none 1 C1\r\n2\r\nmg m v\r\nms m 2 C{cas} I\r\nhi\r\nmg m v\r\n',
  ],
  'meta delete and arithmetic': [
    'ms m 1\r\nx\r\nmd none\r\nmd none q\r\nmd m C999999999\r\nmd m k O1\r\nmd m\r\nmd\r\n',
    'ma none\r\nma n N0 J13 v\r\nma n v\r\nma n D10 v t k Oo\r\nma n MD D5 v\r\nma n M- v\r\nma n M+ v\r\nma n Mx\r\nma n q\r\nma n\r\n',
    'ms m 1\r\nx\r\nma m\r\nma n C999999999\r\nmg n v f\r\n',
  ],
  'cache stampedes': [
    'mg page N0 v t\r\nmg page N0 v t\r\nmg page v\r\nms page 3\r\nold\r\nmg page N0 v\r\n',
    'md page I\r\nmg page v\r\nmg page v\r\nms page 3\r\nnew\r\nmg page v\r\nmd page I T0\r\nmg page v t\r\nmg page R30\r\n',
    'ms page 1 T100\r\nx\r\nmg page R30\r\nmg page R500\r\nmg page R500\r\nms page 1 T100\r\nx\r\nmg page R30\r\n',
  ],
  'other commands': [
    'foo\r\n\r\n \r\nGET a\r\nverbosity\r\nverbosity 1\r\nverbosity x\r\nverbosity 1 noreply\r\nme none\r\nme\r\nstats reset\r\n',
    'set a 0 0 1\r\nx\r\nflush_all x\r\nget a\r\nflush_all noreply\r\nget a\r\nflush_all 0\r\nflush_all 1 2 3\r\n',
  ],
};

describe('a member replies like memcached', { skip: !isInstalled && 'memcached is not installed' }, () => {
  let directory: string;
  let original: ChildProcess;
  let cache: TestCache;
  let address: { readonly path: string };

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-memcached-'));
    address = { path: join(directory, 'socket') };
    original = spawn('memcached', ['-s', address.path, '-u', userInfo().username], { stdio: 'ignore' });
    cache = await TestCache.open();
  });

  after(async () => {
    original.kill();
    if (original.exitCode === null && original.signalCode === null) await once(original, 'exit');
    await cache[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  });

  async function connect(): Promise<RawClient> {
    for (;;) {
      try {
        return await RawClient.open(address);
      } catch (error) {
        if (original.exitCode !== null) throw error;
        await sleep(20); // It has not started yet.
      }
    }
  }

  for (const [name, parts] of Object.entries(conversations)) {
    test(name, async () => {
      using theirs = await connect();
      const ours = await cache.connect();
      await Promise.all([theirs.ask('flush_all\r\n'), ours.ask('flush_all\r\n')]);
      let cas = { theirs: '', ours: '' };
      for (const part of parts) {
        const expected = await theirs.ask(part.replaceAll('{cas}', cas.theirs));
        const reply = await ours.ask(part.replaceAll('{cas}', cas.ours));
        assert.equal(withoutCas(reply), withoutCas(expected), `the replies to ${JSON.stringify(part)}`);
        cas = { theirs: casIn(expected) ?? cas.theirs, ours: casIn(reply) ?? cas.ours };
      }
    });
  }
});

const uniqueNumber = /^(VALUE \S+ \d+ \d+ |HD c)(\d+)/m;

/** Numbers for "cas" are unique in each store, and so not the same. */
function withoutCas(reply: string): string {
  return reply.replaceAll(new RegExp(uniqueNumber, 'gm'), '$1CAS');
}

function casIn(reply: string): string | undefined {
  return uniqueNumber.exec(reply)?.[2];
}
