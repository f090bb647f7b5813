import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { CertificateAuthority } from '@quorate/certificates';
import { AwsClient } from 'aws4fetch';

/** `.ci/run` installs SeaweedFS into the first of these. */
const weed = [
  join(import.meta.dirname, '../../../../node_modules/.cache/seaweedfs/bin'),
  ...(process.env['PATH'] ?? '').split(delimiter),
]
  .map((directory) => join(directory, 'weed'))
  .find((path) => existsSync(path));

/** The `skip` of a test that needs the server. */
export const withoutS3Server: string | false = weed === undefined && 'SeaweedFS (weed) is not installed';

/** A real S3 server on loopback, which checks signatures. */
export interface S3Server {
  /** `s3://BUCKET` of an empty bucket. */
  readonly url: string;
  readonly endpoint: string;
  /** The same server through TLS, with a certificate from the CA in `caFile`. */
  readonly secureEndpoint: string;
  readonly caFile: string;
  readonly credentialsFile: string;
  /** The `AWS_` variables for the keys and for `endpoint`. */
  readonly environment: Readonly<Record<string, string>>;
  /** Sends a signed request for a path such as `/BUCKET?uploads`. */
  fetch(path: string, init?: RequestInit): Promise<Response>;
  stop(): Promise<void>;
}

const keys = { accessKeyId: 'QUORATETESTKEY', secretAccessKey: 'secret/of+the-tests' };
const bucket = 'backups';
const portFlags = [
  's3.port',
  's3.port.https',
  's3.port.grpc',
  'master.port',
  'master.port.grpc',
  'volume.port',
  'volume.port.grpc',
  'filer.port',
  'filer.port.grpc',
];

export async function startS3Server(): Promise<S3Server> {
  if (weed === undefined) throw new Error(String(withoutS3Server));
  const directory = await mkdtemp(join(tmpdir(), 'quorate-s3-'));
  const ports = await freePorts(portFlags.length);
  const [endpoint, secureEndpoint] = [`http://127.0.0.1:${ports[0]}`, `https://127.0.0.1:${ports[1]}`];
  await writeFiles(directory, secureEndpoint);
  const flags = [
    ...[
      '-s3',
      '-ip=127.0.0.1',
      '-ip.bind=127.0.0.1',
      '-master.telemetry=false',
      '-master.peers=none',
      `-dir=${directory}`,
    ],
    ...['-s3.config=s3.json', '-s3.cert.file=server.pem', '-s3.key.file=server.key', '-s3.port.iceberg=0'],
    ...['-s3.localSocket=s3.sock', '-filer.localSocket=filer.sock'],
    ...['-master.volumeSizeLimitMB=1024', '-volume.max=32', '-volume.minFreeSpace=0'],
    ...portFlags.map((flag, index) => `-${flag}=${ports[index]}`),
  ];
  const child = spawn(weed, ['-logtostderr', 'server', ...flags], {
    cwd: directory,
    env: {},
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  child.stderr.on('data', (text) => (log = `${log}${text}`.slice(-4000)));
  const closed = once(child, 'close');
  const kill = (): void => void child.kill('SIGKILL');
  process.on('exit', kill);
  const client = new AwsClient({ ...keys, service: 's3', retries: 0 });
  const server: S3Server = {
    url: `s3://${bucket}`,
    endpoint,
    secureEndpoint,
    caFile: join(directory, 'ca.pem'),
    credentialsFile: join(directory, 'credentials'),
    environment: {
      AWS_ACCESS_KEY_ID: keys.accessKeyId,
      AWS_SECRET_ACCESS_KEY: keys.secretAccessKey,
      AWS_ENDPOINT_URL: endpoint,
    },
    fetch: async (path, init) => client.fetch(`${endpoint}${path}`, init),
    stop: async () => {
      kill();
      await closed;
      process.off('exit', kill);
      await rm(directory, { recursive: true, force: true });
      // SeaweedFS has no flag that moves these sockets.
      for (const [index, flag] of portFlags.entries()) {
        if (flag.endsWith('.grpc'))
          await rm(`/tmp/seaweedfs-${flag.replace('.port.', '-')}-${ports[index]}.sock`, { force: true });
      }
    },
  };
  for (const deadlineMs = performance.now() + 180_000; !(await takesWrites(server)); await setTimeout(100)) {
    if (child.exitCode === null && performance.now() < deadlineMs) continue;
    await server.stop();
    throw new Error(`SeaweedFS did not start:\n${log}`);
  }
  return server;
}

async function writeFiles(directory: string, secureEndpoint: string): Promise<void> {
  const authority = CertificateAuthority.create();
  const { certificate, key } = authority.issueMember({ name: 's3', peerUrl: secureEndpoint });
  const credentials = [{ accessKey: keys.accessKeyId, secretKey: keys.secretAccessKey }];
  const files = {
    'ca.pem': authority.certificate,
    'server.pem': certificate,
    'server.key': key,
    's3.json': JSON.stringify({ identities: [{ name: 'tests', credentials, actions: ['Admin'] }] }),
    credentials: `[default]\naws_access_key_id = ${keys.accessKeyId}\naws_secret_access_key = ${keys.secretAccessKey}\n`,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
}

async function takesWrites(server: S3Server): Promise<boolean> {
  try {
    await (await server.fetch(`/${bucket}`, { method: 'PUT' })).text();
    // Once it has a volume, a new master holds up writes for 13 seconds. The second write waits for that, so that no test does.
    for (const body of ['first', 'second']) {
      if (!(await server.fetch(`/${bucket}/ready`, { method: 'PUT', body })).ok) return false;
    }
    return (await server.fetch(`/${bucket}/ready`, { method: 'DELETE' })).ok;
  } catch (error) {
    // The server does not listen yet.
    if (error instanceof TypeError) return false;
    throw error;
  }
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map(async (server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map(async (server) => once(server.close(), 'close')));
  return ports;
}
