import { readFile } from 'node:fs/promises';
import { get as getPlainly, type IncomingMessage } from 'node:http';
import { get as getByTls } from 'node:https';
import { type ClusterMember, type MemberStatus, parseEndpoint, type TlsOptions } from '@quorate/client';
import { printable } from '@quorate/text/printable';
import { pemBlocks, pemText } from '@quorate/text';
import { CliError, messageOf } from '../cli-error.ts';
import type { ProgressLine } from '../format/progress-line.ts';
import type { ClusterReader } from './cluster-reader.ts';

/** The answer to an HTTP request. Its status is 0 if there was none, and the text is then the reason. */
export type HttpPage = { readonly status: number; readonly text: string };

/** What the checks know of the source. */
export type SourceFacts = {
  /** The first is the member that the snapshot is taken from. */
  readonly statuses: readonly [MemberStatus, ...MemberStatus[]];
  /** Why endpoints did not answer. */
  readonly silent: readonly string[];
  readonly members: readonly ClusterMember[];
  readonly keys: number;
  readonly keyBytes: number;
  /** The key that is largest together with its value. */
  readonly largest: { readonly key: string; readonly bytes: number };
  readonly metrics: HttpPage;
  readonly v2Keys: HttpPage;
};

const pageMaxBytes = 4 * 1024 * 1024;

/** Examines the source. It does not ask for alarms, users or roles, because etcd passes those reads through its log. */
export async function readSourceFacts(
  source: ClusterReader,
  tls: TlsOptions,
  line: ProgressLine,
): Promise<SourceFacts> {
  const { answers: statuses, failures } = await source.statuses();
  const { endpoint } = statuses[0];
  if ((await source.read((client, call) => client.release(endpoint, call))) !== null) {
    throw new CliError(`${endpoint} is a member of Quorate, not of etcd`, {
      hint: 'Copy it with "quorate snapshot save" and "quorate snapshot restore".',
    });
  }
  const members = await source.read((client, call) => client.members(call));
  const { revision, count } = await source.present();
  let [keys, keyBytes, largest] = [0, 0, { key: '', bytes: 0 }];
  for await (const { key, value } of source.keys(revision)) {
    keys += 1;
    keyBytes += key.length;
    const bytes = key.length + value.length;
    if (bytes > largest.bytes) largest = { key: printable(key.subarray(0, 200)), bytes };
    line.update(keys / count, 'reading the keys');
  }
  line.clear();
  const metrics = await readPage(source, endpoint, '/metrics', tls);
  const v2Keys = await readPage(source, endpoint, '/v2/keys', tls);
  const silent = failures.map(messageOf);
  return { statuses, silent, members, keys, keyBytes, largest, metrics, v2Keys };
}

/** The sum of the series of a metric whose labels contain `label`. */
export function metricOf({ metrics }: SourceFacts, name: string, label = ''): number {
  return metrics.text
    .split('\n')
    .filter((row) => (row.startsWith(`${name} `) || row.startsWith(`${name}{`)) && row.includes(label))
    .reduce((sum, row) => sum + Number(row.slice(row.lastIndexOf(' '))), 0);
}

async function readPage(
  source: ClusterReader,
  endpoint: string,
  path: string,
  tls: TlsOptions,
): Promise<HttpPage> {
  const { host, port, isSecure, path: socketPath } = parseEndpoint(endpoint);
  const signal = AbortSignal.any([source.settings.signal, AbortSignal.timeout(source.settings.timeoutMs)]);
  try {
    const [ca, cert, key] = await Promise.all(
      [tls.ca, tls.cert, tls.key].map(async (file) =>
        file === undefined ? undefined : pemText(pemBlocks(await readFile(file))),
      ),
    );
    const secure = { ca, cert, key, servername: tls.serverName, rejectUnauthorized: !tls.skipVerification };
    const request = { host, port, socketPath, path, signal, agent: false };
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = isSecure ? getByTls({ ...request, ...secure }, resolve) : getPlainly(request, resolve);
      sent.on('error', reject);
    });
    let text = '';
    for await (const chunk of answer.setEncoding('utf8')) {
      text += String(chunk);
      if (text.length > pageMaxBytes) break;
    }
    return { status: answer.statusCode ?? 0, text };
  } catch (error) {
    source.settings.signal.throwIfAborted();
    return { status: 0, text: messageOf(error) };
  }
}
