import type { LeaseStatus } from '@quorate/client';
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { type CommandParts, type ConnectionOptions, withConnection } from '../connection/connection.ts';
import { toBase64 } from '../format/entry-json.ts';
import { decodeStrictly, printable } from '@quorate/protocol/printable';
import { counted, formatId, parseTtl } from '../format/units.ts';
import { Interruption } from '../interruption.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import { write, writeJson } from '../output.ts';

type LeaseOptions = ConnectionOptions & { readonly json?: boolean };

const description =
  'Manages leases. When a lease ends, the cluster deletes the keys that are attached to it. Lease ids are hexadecimal, as in etcdctl.';

const keepAliveDescription =
  'Renews a lease until the command is interrupted. It fails when the lease has ended. If the cluster cannot be reached, the command reports that and tries again until the lease ends.';

/** `quorate lease` */
export function addLease(program: Command, parts: CommandParts): void {
  const lease = program.command('lease').summary('grant, keep alive and end leases').description(description);
  addGrant(lease, parts);
  addRevoke(lease, parts);
  addKeepAlive(lease, parts);
  addTimeToLive(lease, parts);
  addList(lease, parts);
}

function addGrant(lease: Command, { context, clients }: CommandParts): void {
  const command = lease
    .command('grant')
    .summary('grant a lease')
    .description('Grants a lease, which ends after its TTL unless it is renewed.')
    .argument('<ttl>', 'how long the lease lasts: 60, 60s or 1h; the cluster may raise it to its minimum')
    .option('--id <id>', 'the id of the lease (default: the cluster chooses one)')
    .option('--json', 'print JSON');
  withConnection(command).action(async (ttl: string, options: LeaseOptions & { readonly id?: string }) => {
    const ttlSeconds = parseTtl('the TTL', ttl);
    const chosen = options.id === undefined ? {} : { id: parseLeaseId(options.id) };
    const { signal } = context;
    const granted = await clients.use(options, context, (client) =>
      client.createLease({ ttlSeconds, ...chosen, signal }),
    );
    const id = formatId(granted.id);
    if (options.json === true) await writeJson(context.stdout, { id, ttl: granted.ttlSeconds });
    else await write(context.stdout, `lease ${id} granted with TTL(${granted.ttlSeconds}s)\n`);
  });
}

function addRevoke(lease: Command, { context, clients }: CommandParts): void {
  const command = lease
    .command('revoke')
    .summary('end a lease and delete its keys')
    .description('Ends a lease and deletes the keys that are attached to it.')
    .argument('<id>', 'the id of the lease');
  withConnection(command).action(async (text: string, options: LeaseOptions) => {
    const id = parseLeaseId(text);
    const { signal } = context;
    await clients.use(options, context, (client) => client.revokeLease(id, { signal }));
    await write(context.stdout, `lease ${formatId(id)} revoked\n`);
  });
}

function addKeepAlive(lease: Command, { context, clients }: CommandParts): void {
  const command = lease
    .command('keep-alive')
    .summary('renew a lease until interrupted')
    .description(keepAliveDescription)
    .argument('<id>', 'the id of the lease')
    .option('--once', 'renew the lease once and exit');
  withConnection(command).action(
    async (text: string, options: LeaseOptions & { readonly once?: boolean }) => {
      const id = parseLeaseId(text);
      await clients.use(options, context, async (client) => {
        using interruption = new Interruption(context);
        const keeper = new LeaseKeeper({ client, id, output: context, signal: interruption.signal });
        await keeper.keep(options.once === true);
      });
    },
  );
}

function addTimeToLive(lease: Command, { context, clients }: CommandParts): void {
  const command = lease
    .command('timetolive')
    .summary('print the remaining time of a lease')
    .description('Prints the TTL of a lease and its remaining time.')
    .argument('<id>', 'the id of the lease')
    .option('--keys', 'also print the keys that are attached to the lease')
    .option('--json', 'print JSON, with keys in base64 and as text');
  withConnection(command).action(
    async (text: string, options: LeaseOptions & { readonly keys?: boolean }) => {
      const id = parseLeaseId(text);
      const keys = options.keys ?? false;
      const { signal } = context;
      const status = await clients.use(options, context, (client) =>
        client.leaseStatus(id, { keys, signal }),
      );
      if (options.json === true) await writeJson(context.stdout, toJson(id, status));
      else await write(context.stdout, `${toLine(id, status, keys)}\n`);
    },
  );
}

function addList(lease: Command, { context, clients }: CommandParts): void {
  const command = lease
    .command('list')
    .alias('ls')
    .summary('print the leases')
    .description('Prints the ids of all leases.')
    .option('--json', 'print JSON');
  withConnection(command).action(async (options: LeaseOptions) => {
    const { signal } = context;
    const ids = await clients.use(options, context, (client) => client.leases({ signal }));
    const lines = ids.map(formatId);
    if (options.json === true) await writeJson(context.stdout, { leases: lines });
    else await write(context.stdout, [`found ${counted(ids.length, 'lease')}`, ...lines, ''].join('\n'));
  });
}

function toLine(id: bigint, status: LeaseStatus | null, withKeys: boolean): string {
  if (status === null) return `lease ${formatId(id)} already expired`;
  const keys = withKeys ? `, attached keys([${status.keys.map(printable).join(' ')}])` : '';
  const { ttlSeconds, remainingSeconds } = status;
  return `lease ${formatId(id)} granted with TTL(${ttlSeconds}s), remaining(${remainingSeconds}s)${keys}`;
}

function toJson(id: bigint, status: LeaseStatus | null): object {
  if (status === null) return { id: formatId(id), exists: false };
  const { ttlSeconds, remainingSeconds, keys } = status;
  return {
    id: formatId(id),
    exists: true,
    ttl: ttlSeconds,
    remaining: remainingSeconds,
    keys: keys.map(toBase64),
    keyTexts: keys.map(decodeStrictly),
  };
}

/** Reads a lease id in hexadecimal, as it is printed. */
export function parseLeaseId(text: string): bigint {
  const [, sign = '', digits] = /^(-?)(?:0x)?([\da-f]{1,16})$/i.exec(text) ?? [];
  if (digits === undefined) {
    throw usageError(
      `${JSON.stringify(text)} is not a lease id`,
      'Ids are hexadecimal, such as 32695410dcc0ca06.',
    );
  }
  const id = BigInt(`0x${digits}`);
  return BigInt.asIntN(64, sign === '-' ? -id : id);
}
