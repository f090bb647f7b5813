import type { LeaseStatus } from '@quorate/client';
import type { Command } from 'commander';
import { withConnection } from '../connection/connection.ts';
import { toBase64 } from '../format/entry-json.ts';
import { decodeStrictly, printable } from '@quorate/text/printable';
import { parseLeaseId } from '../format/lease-id.ts';
import { counted, formatId, parseTtl } from '../format/units.ts';
import { Interruption } from '../interruption.ts';
import type { Invocation, RequestOptions } from '../invocation.ts';
import { LeaseKeeper } from './lease-keeper.ts';

const description =
  'Manages leases. When a lease ends, the cluster deletes the keys that are attached to it. Lease ids are hexadecimal, as in etcdctl. In the JSON of an entry, "leaseId" has that form. Its decimal "lease" is understood if it has more than 16 digits, like the ids that Quorate chooses.';

const keepAliveDescription =
  'Renews a lease until the command is interrupted. It fails when the lease has ended. If the cluster cannot be reached, the command reports that and tries again until the lease ends.';

/** `quorate lease` */
export function addLease(program: Command, cli: Invocation): void {
  const lease = program.command('lease').summary('grant, renew and revoke leases').description(description);
  addGrant(lease, cli);
  addRevoke(lease, cli);
  addKeepAlive(lease, cli);
  addTimeToLive(lease, cli);
  addList(lease, cli);
}

function addGrant(lease: Command, cli: Invocation): void {
  const command = lease
    .command('grant')
    .summary('grant a lease')
    .description('Grants a lease, which ends after its TTL unless it is renewed.')
    .argument('<ttl>', 'how long the lease lasts: 60, 60s or 1h; the cluster may raise it to its minimum')
    .option('--id <id>', 'the id of the lease (default: the cluster chooses one)')
    .option('--json', 'print JSON');
  withConnection(command).action(async (ttl: string, options: RequestOptions & { readonly id?: string }) => {
    const ttlSeconds = parseTtl('the TTL', ttl);
    const chosen = options.id === undefined ? {} : { id: parseLeaseId(options.id) };
    const granted = await cli.request(options, (client, call) =>
      client.createLease({ ttlSeconds, ...chosen, ...call }),
    );
    const id = formatId(granted.id);
    const text = `lease ${id} granted with TTL(${granted.ttlSeconds}s)\n`;
    await cli.print(options, { id, ttl: granted.ttlSeconds }, text);
  });
}

function addRevoke(lease: Command, cli: Invocation): void {
  const command = lease
    .command('revoke')
    .summary('revoke a lease and delete its keys')
    .description('Revokes a lease and deletes the keys that are attached to it.')
    .argument('<id>', 'the id of the lease');
  withConnection(command).action(async (text: string, options: RequestOptions) => {
    const id = parseLeaseId(text);
    await cli.request(options, (client, call) => client.revokeLease(id, call));
    await cli.write(`lease ${formatId(id)} revoked\n`);
  });
}

function addKeepAlive(lease: Command, cli: Invocation): void {
  const command = lease
    .command('keep-alive')
    .summary('renew a lease until interrupted')
    .description(keepAliveDescription)
    .argument('<id>', 'the id of the lease')
    .option('--once', 'renew the lease once and exit');
  withConnection(command).action(
    async (text: string, options: RequestOptions & { readonly once?: boolean }) => {
      const id = parseLeaseId(text);
      await cli.request(options, async (client) => {
        using interruption = new Interruption(cli.context);
        const keeper = new LeaseKeeper({ client, id, output: cli.context, signal: interruption.signal });
        await keeper.keep(options.once === true);
      });
    },
  );
}

function addTimeToLive(lease: Command, cli: Invocation): void {
  const command = lease
    .command('timetolive')
    .summary('print the remaining time of a lease')
    .description('Prints the TTL of a lease and its remaining time.')
    .argument('<id>', 'the id of the lease')
    .option('--keys', 'also print the keys that are attached to the lease')
    .option('--json', 'print JSON, with keys in base64 and as text');
  withConnection(command).action(
    async (text: string, options: RequestOptions & { readonly keys?: boolean }) => {
      const id = parseLeaseId(text);
      const keys = options.keys ?? false;
      const status = await cli.request(options, (client, call) => client.leaseStatus(id, { ...call, keys }));
      await cli.print(options, toJson(id, status), `${toLine(id, status, keys)}\n`);
    },
  );
}

function addList(lease: Command, cli: Invocation): void {
  const command = lease
    .command('list')
    .alias('ls')
    .summary('print the leases')
    .description('Prints the ids of all leases.')
    .option('--json', 'print JSON');
  withConnection(command).action(async (options: RequestOptions) => {
    const ids = await cli.request(options, (client, call) => client.leases(call));
    const lines = ids.map(formatId);
    const text = [`found ${counted(ids.length, 'lease')}`, ...lines, ''].join('\n');
    await cli.print(options, { leases: lines }, text);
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
