import assert from 'node:assert/strict';
import test from 'node:test';
import { parseMemberUrl, planStart, startArguments } from './start-arguments.ts';

test('a new member gets allow-plaintext only if the others use a network without TLS', () => {
  const added = { name: 'n2', peerUrl: 'http://10.0.0.2:2380' };
  const allows = (peerUrl: string): boolean =>
    startArguments(added, [{ name: 'n1', peerUrl }, added], 'http://10.0.0.2:2379').includes(
      '--allow-plaintext',
    );
  for (const host of ['10.0.0.1', 'n1', '127.example.com']) assert.equal(allows(`http://${host}:2380`), true);
  for (const host of ['127.0.0.1', 'localhost', '[::1]']) assert.equal(allows(`http://${host}:2380`), false);
  assert.equal(allows('https://10.0.0.1:2380'), false);
});

test('the URL of a member may spell its IPv6 address in any way', () => {
  for (const host of ['[::1]', '[::0001]', '[0:0:0:0:0:0:0:1]'])
    assert.equal(parseMemberUrl(`https://${host}:2380`)?.origin, 'https://[::1]:2380');
  for (const text of ['https://[::0001]', 'https://[::0001]:2380/path', 'https://[::g]:2380'])
    assert.equal(parseMemberUrl(text), null);
});

test('a new member gets no client port that another member of its host uses, or will use', () => {
  const clientUrlBeside = (other, settings = []) => {
    const added = { name: 'n2', peerUrl: 'http://127.0.0.1:2381' };
    const { args } = planStart(added, [{ name: 'n1', ...other }, added], undefined, settings);
    return args.find((each) => each.startsWith('--listen-client-urls='))?.split('=')[1];
  };
  const near = { peerUrl: 'http://127.0.0.1:2380', clientUrls: ['https://localhost:2379'] };
  assert.equal(clientUrlBeside(near), 'http://127.0.0.1:2378');
  assert.equal(clientUrlBeside({ peerUrl: near.peerUrl }), 'http://127.0.0.1:2378');
  assert.equal(clientUrlBeside({ peerUrl: 'http://127.0.0.2:2380' }), 'http://127.0.0.1:2380');
  const secret = { name: 'cluster-secret-file', effect: '', argument: 'secret' };
  assert.equal(clientUrlBeside(near, [secret]), 'https://127.0.0.1:2378');
});
