import assert from 'node:assert/strict';
import test from 'node:test';
import { WatchCreateRequest, WatchRequest, WatchResponse } from '@quorate/protocol';
import { Caller } from '../../calls/caller.ts';
import { toSettings } from '../../client-options.ts';
import { toPut } from '../../testing/fake-watch.ts';
import { failedStream, type MessageStream } from '../../transport/connection.ts';
import { unsent } from '../../transport/transport-failure.ts';
import { WatchPool } from './watch-pool.ts';
import { WatchStream } from './watch-stream.ts';
import { Watcher } from './watcher.ts';

function response(fields: Partial<WatchResponse>, revision = 5): Uint8Array {
  const header = { clusterId: 1n, memberId: 1n, raftTerm: 1, revision };
  return WatchResponse.encode(WatchResponse.create({ header, ...fields })).finish();
}

test('a ping creates a watcher only until a bookmark shows Quorate, and its refusal ends no watch', async () => {
  // The stream is scripted, so nothing connects.
  const caller = new Caller(toSettings({ endpoints: '127.0.0.1:1' }));
  const seen = { clusterId: 0n, revision: 0 };
  const watcher = new Watcher(new WatchPool(caller), WatchCreateRequest.create({}), 0, seen);
  const sent: string[] = [];
  const stream: MessageStream = {
    ...failedStream(unsent({ reason: 'scripted', code: 'unavailable' })),
    send(body): void {
      const request = WatchRequest.decode(body).requestUnion;
      if (request?.$case === 'createRequest') sent.push(`create ${request.createRequest.watchId}`);
      if (request?.$case === 'cancelRequest') sent.push(`cancel ${request.cancelRequest.watchId}`);
    },
    async *messages() {
      yield response({ watchId: 1n, created: true });
      watches.ping();
      yield response({ watchId: 2n, created: true });
      yield response({ watchId: -2n });
      for (let pings = 1; pings < 60; pings++) {
        assert.equal(watches.isIdle, false);
        watches.ping();
        yield response({ watchId: -1n, created: true, canceled: true }, 6);
      }
      assert.equal(watches.isIdle, true);
      assert.deepEqual([watches.isBehind(6), watches.isBehind(7)], [false, true]);
      yield response({ watchId: 1n, events: [toPut('a@7')] }, 7);
      return null;
    },
  };
  const opened = { route: caller.sender.pick('any'), token: null, stream, failure: null };
  const watches = new WatchStream(caller, opened, { refusedUser: () => assert.fail('refused') });
  watches.add(watcher);
  await watches.run();
  assert.deepEqual(sent, ['create 1', 'create 2', 'cancel 2', ...Array<string>(59).fill('create 1')]);
  assert.deepEqual([watcher.next, watches.isIdle], [8, false]);
});
