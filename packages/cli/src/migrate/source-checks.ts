import { Check, type Finding } from '@quorate/admin/findings';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { counted, formatBytes, formatId } from '../format/units.ts';
import { type ClusterReader, hasCode } from './cluster-reader.ts';
import { metricOf, type SourceFacts } from './source-facts.ts';

/** What a member needs under load, and for each key. */
const memory = { busyBytes: 235 * 1024 * 1024, bytesPerKey: 70 };
/** A member compacts its history from 80 % of its quota on, and may need more space than etcd for the same data. */
const safePortion = 0.5;

/** What of the source's state and use does not fit Quorate. */
export function checkSource(facts: SourceFacts): readonly Finding[] {
  const silent = facts.silent.map((text) =>
    new Check('members').found('warning', text, 'Its version and its alarms are not checked.'),
  );
  return [checkVersion(facts), ...silent, checkAlarms(facts), checkV2(facts), ...checkUse(facts)];
}

function checkVersion({ statuses }: SourceFacts): Finding {
  const versions = [...new Set(statuses.map(({ version }) => version))];
  const text = `etcd ${versions.join(' and ')}, cluster ${formatId(statuses[0].clusterId)}`;
  const severity = versions.every((version) => /^3\.[4-7]\./.test(version)) ? 'ok' : 'failure';
  return new Check('version').found(severity, text, 'Quorate reads the snapshots of etcd 3.4 to 3.7.');
}

function checkAlarms({ statuses }: SourceFacts): Finding {
  const check = new Check('alarms');
  const text = [...new Set(statuses.flatMap(({ errors }) => errors.map((each) => each.trim())))].join('; ');
  if (text === '') return check.ok('none');
  return text.includes('CORRUPT')
    ? check.found('failure', text, 'The members of etcd have different data. Repair that first.')
    : check.found('warning', text, 'Alarms are not moved.');
}

function checkV2({ v2Keys: { status, text } }: SourceFacts): Finding {
  const check = new Check('v2 data');
  const advice = 'Quorate has no v2 API, and a snapshot has no v2 keys. Move their programs to v3 first.';
  if (status === 404) return check.ok('the v2 API is off');
  if (status !== 200) return check.found('warning', `not checked: ${status || text}`, advice);
  return text.includes('"nodes"')
    ? check.found('warning', 'the v2 store has keys, which are not moved', advice)
    : check.ok('the v2 store is empty');
}

function checkUse(facts: SourceFacts): readonly Finding[] {
  const check = new Check('use');
  const { status, text } = facts.metrics;
  if (status !== 200) {
    const advice = 'Check your programs against docs/reference/compatibility.md.';
    return [check.found('warning', `not checked: /metrics answers ${status || text}`, advice)];
  }
  const differences = {
    Downgrade: 'Quorate lacks this method: see docs/operating/upgrades.md.',
    Defragment: 'Quorate reuses free space by itself: you can remove the job.',
    Snapshot:
      'If backup jobs use etcdutl, add --client-snapshot-format etcd after --. Runs of this command count too.',
  };
  const findings = Object.entries(differences).flatMap(([method, advice]) => {
    const calls = metricOf(facts, 'grpc_server_started_total', `grpc_method="${method}"`);
    return calls === 0 ? [] : [check.found('warning', `${counted(calls, 'call')} of ${method}`, advice)];
  });
  return findings.length > 0 ? findings : [check.ok('no calls of Downgrade, Defragment or Snapshot')];
}

/** Whether the data fits members with this configuration. */
export function checkSizes(facts: SourceFacts, configuration: ServerConfiguration): readonly Finding[] {
  const { keys, keyBytes, largest } = facts;
  const { quotaBackendBytes: quota, maxRequestBytes } = configuration;
  const used = facts.statuses[0].databaseInUseBytes;
  return [
    new Check('size').found(
      used > quota * safePortion ? (used > quota ? 'failure' : 'warning') : 'ok',
      `${formatBytes(used)} in use, of a quota of ${formatBytes(quota)}`,
      'Members may compact their history or refuse writes. Compact etcd, or add a --quota-backend-bytes of twice the size after --.',
    ),
    new Check('memory').ok(
      `a busy member needs about ${formatBytes(memory.busyBytes + keyBytes + keys * memory.bytesPerKey)} for ${counted(keys, 'key')}, and more for history`,
    ),
    new Check('values').found(
      largest.bytes > maxRequestBytes ? 'warning' : 'ok',
      keys === 0 ? 'none' : `the largest has ${formatBytes(largest.bytes)} with its key, ${largest.key}`,
      `It is moved, but a write may have only ${formatBytes(maxRequestBytes)}. Add --max-request-bytes after --.`,
    ),
  ];
}

/** For new members with protected mode. Fails unless the source refuses `anonymous`, which has no password. */
export async function checkLogins(anonymous: ClusterReader): Promise<Finding> {
  const check = new Check('logins');
  try {
    await anonymous.present();
  } catch (error) {
    if (!hasCode(error, 'unauthenticated', 'permission-denied')) throw error;
    return check.ok('users must log in');
  }
  return check.found(
    'failure',
    'the source serves clients without a password, but new members without a CA serve those only from a loopback address',
    'Add --trusted-ca-file after --, or enable authentication in etcd first. If you trust the network, add --allow-anonymous after --.',
  );
}

/** Whether the new members would protect less than the source has shown to this command. */
export function checkProtection(
  { statuses }: SourceFacts,
  { listenClientUrls, clientSecurity }: ServerConfiguration,
  hasCertificate: boolean,
): readonly Finding[] {
  if (!statuses[0].endpoint.startsWith('https:')) return [];
  const check = new Check('TLS');
  if (!listenClientUrls.some((url) => url.startsWith('https:'))) {
    const advice = 'Write https:// in --client-urls.';
    return [check.found('warning', 'the source uses TLS, and the new members do not', advice)];
  }
  if (hasCertificate && (clientSecurity?.authorities ?? null) === null) {
    const advice = 'If etcd requires one, add --client-cert-auth and --trusted-ca-file after --.';
    return [check.found('warning', 'the new members ask clients for no certificate', advice)];
  }
  return [check.ok('the new members serve clients by TLS')];
}
