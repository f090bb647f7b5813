/**
 * The options of a member on which callers may depend, with their defaults. A handover must keep them, because the host's program
 * did not ask for it. The options that are missing here name the member, act on its first start or its backup, or only tune it.
 */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { codeOf } from '@quorate/protocol/realms';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { defaultBudgetBytes } from '@quorate/server/memory-budget';
import { secretContentName } from '../member-secret.ts';
import { flagNames, optionOfFlag } from '../option-words.ts';

/**
 * By the name of a flag, or of a group of flags: a limit, which may rise, or the digests of values, which must all stay. Digests keep
 * paths and the cluster secret out of the host's state, which every user can read on Windows.
 */
export type EssentialOptions = Readonly<Record<string, number | readonly string[]>>;

/** Marks a client URL with port 0. Programs read the chosen port from `clientUrls`, and no other host would get the same one. */
const chosenPort = 'port 0';
/** The fields with a path, which is relative to the working directory of its process. */
const pathFields = /^(certificate|key|authorities|revocations|publicKeyFile|privateKeyFile|auditLog|socket)$/;

export function essentialOptionsOf(member: ServerConfiguration): EssentialOptions {
  const { maxRequestBytes, auditLog } = member;
  return {
    'max-request-bytes': maxRequestBytes,
    'max-txn-ops': member.maxTxnOps,
    'quota-backend-bytes': member.quotaBackendBytes,
    // The default counts as its maximum, so that equal options agree in containers of different sizes.
    'memory-budget-bytes': member.memoryBudgetBytes ?? defaultBudgetBytes(Infinity, maxRequestBytes, true),
    'auto-compaction-retention': digests([member.autoCompaction, member.usesDefaultRetention]),
    'quota-compaction': digests(member.quotaCompaction),
    'watch-progress-notify-interval': digests(member.watchProgressNotifyInterval),
    replication: digests(member.replication),
    reads: digests(member.reads),
    'hold-cluster-version': digests(member.holdClusterVersion),
    'cluster-version-delay': digests(member.clusterVersionDelay),
    'client-snapshot-format': digests(member.clientSnapshotFormat),
    'auth-token': digests(member.authToken),
    'auth-token-ttl': member.authTokenTtl,
    'password-hash': digests(member.passwordHash),
    // It also applies to the directory's socket.
    'host-whitelist': digests(...member.hostWhitelist),
    // A start with it would split the member from its cluster.
    ...(!member.forceNewCluster && { 'force-new-cluster': digests(false) }),
    ...(auditLog !== null && {
      'audit-log': digests({ auditLog }),
      'audit-log-calls': digests(member.auditLogCalls),
    }),
    ...ofListeners(member),
  };
}

/**
 * What a host announces in a directory that has had a backup. Callers have already run with the memory budget and the retention of
 * the process with the backup, so the host's mere defaults for these must not keep that process from returning.
 */
export function essentialAfterBackup(all: EssentialOptions, member: ServerConfiguration): EssentialOptions {
  const options = { ...all };
  if (member.memoryBudgetBytes === undefined) delete options['memory-budget-bytes'];
  if (member.usesDefaultRetention) delete options['auto-compaction-retention'];
  return options;
}

/** These options count only in a host that listens, so a process that adds the first listener may choose them freely. */
function ofListeners(member: ServerConfiguration): EssentialOptions {
  const secret = member.clusterSecret?.content?.() ?? member.clusterSecret?.file;
  const fronts = {
    'listen-client-urls': member.listenClientUrls.flatMap((url) =>
      url.endsWith(':0') ? chosenPort : addresses([url]),
    ),
    'listen-client-http-urls': addresses(member.listenClientHttpUrls),
    'listen-metrics-urls': addresses(member.listenMetricsUrls),
    'memcached-url': addresses(member.memcachedUrl),
  };
  return {
    ...fronts,
    ...(Object.values(fronts).flat().length > 0 && {
      'advertise-client-urls': digests(...(member.advertiseClientUrls ?? ['default'])),
      cors: digests(...member.cors),
      console: digests(member.console),
      ...(member.allowAnonymous && { 'allow-anonymous': digests(true) }),
      'cluster-secret-file': digests(secret),
      'TLS for clients': digests([member.clientSecurity, member.clientCertAuth, member.tls]),
    }),
    ...(member.memcachedUrl.length > 0 && { 'memcached-prefix': digests(member.memcachedPrefix) }),
    ...(member.listenPeerUrls.length > 0 && {
      'listen-peer-urls': addresses(member.listenPeerUrls),
      'cluster-secret-file': digests(secret),
      'TLS for peers': digests([member.peerSecurity, member.peerSkipClientSanVerification, member.tls]),
    }),
  };
}

/** What callers would lose if `own` replaced the host's options. Each text continues "a handover would". */
export function findLosses(own: EssentialOptions, host: EssentialOptions): readonly string[] {
  return Object.entries(host).flatMap(([flag, theirs]) => {
    const ours = own[flag] ?? [];
    const name = optionOfFlag[flag] ?? (flagNames.includes(flag) ? `settings['${flag}']` : flag);
    if (typeof theirs === 'number')
      return Number(ours) >= theirs ? [] : [`lower ${name} from ${theirs} to ${Number(ours)}`];
    if (theirs.includes(chosenPort)) return [`change the port that the system has chosen for ${name}`];
    return typeof ours !== 'number' && theirs.every((each) => ours.includes(each)) ? [] : [`change ${name}`];
  });
}

function addresses(urls: readonly string[]): readonly string[] {
  return urls.flatMap((url) => {
    const [, scheme, socket] = /^(unixs?):\/\/(.+)/.exec(url) ?? [];
    return digests(socket === undefined ? url : { scheme, socket });
  });
}

export function digests(...values: readonly unknown[]): readonly string[] {
  return values.map((value) => {
    const text = JSON.stringify([value], (field, each: unknown) =>
      typeof each === 'string' && pathFields.test(field) ? absolute(each) : each,
    );
    return createHash('sha256').update(text).digest('base64url').slice(0, 16);
  });
}

export function absolute(path: string): string {
  try {
    return path === secretContentName ? path : resolve(path);
  } catch (error) {
    // A process whose working directory was deleted can still be a client.
    if (codeOf(error) === 'ENOENT') return path;
    throw error;
  }
}
