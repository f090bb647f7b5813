import type { PemSource, TlsOptions, UserOptions } from '@quorate/client';
// Do not import from the server's entry point here: that would pull the type declarations of the whole server into this
// package.
import type { Logger } from '@quorate/replica';

/** A logger whose methods take the message first, such as `console`. */
export type TextLogger = Readonly<Record<'info' | 'warn' | 'error', (message: string) => unknown>> & {
  readonly debug?: (message: string) => unknown;
};

/** The options of a member inside this process. Only `dataDir` is required. */
export type OpenMemberOptions = {
  /** The directory for all of the member's data. Created if it does not exist. */
  readonly dataDir: string;
  /**
   * Lets all processes of this machine open the same `dataDir`. One process, the host, runs the member. The other
   * processes reach the member through a socket in that directory. When the host exits, another process becomes the
   * host. Any call made in the meantime waits for the new host.
   *
   * The member uses the host's options, but `name` and `members` must be the same in all processes. Default false: a
   * second process is refused.
   */
  readonly shared?: boolean;
  /**
   * With `shared`, set this to false in scripts and second programs. Such a process only uses the member of another
   * process: it never becomes the host, and creates nothing. `openMember` waits five seconds for a host, and then rejects
   * with the code `no-host`. Default true.
   */
  readonly mayHost?: boolean;
  /**
   * With `shared`, runs the member on a worker thread whenever this process is the host. A busy or blocked event loop then
   * delays neither the member nor other processes. The program still renews its own locks, and loses them if it blocks for
   * their TTL. The thread costs memory in every process, and needs `quorate` as an installed package, not in a bundle.
   * Default false.
   */
  readonly thread?: boolean;
  /** The member's name, which cannot change later. Default: the only name in `members`, else `default`. */
  readonly name?: string;
  /**
   * The peer address (`host:port`) of every member of the cluster, by name. Include this member, which listens at its
   * own address. Without this option, the member runs alone and does not listen for peers. It is then a durable store
   * for this process. You can grow it into a cluster later.
   *
   * The members use TLS if `clusterSecret` is given, or if `settings` has `peer-cert-file` or `peer-auto-tls`. Without
   * TLS, `openMember` rejects if other hosts can reach the addresses. If you trust the network, set `allow-plaintext` in
   * `settings`. TLS without a CA needs `allow-anonymous` in the same way.
   */
  readonly members?: Readonly<Record<string, string>>;
  /**
   * The path or the content of the file from `quorate secret create`. With a secret, the members use mutual TLS. They
   * also join and rejoin the cluster automatically. The option `name` then defaults to the name in `members` whose
   * address refers to this machine. If you give a path, rotating the secret needs no restart.
   */
  readonly clusterSecret?: string | Uint8Array;
  /**
   * Set this to true if the member was added to a running cluster by `client.addMember`. The option may stay set after
   * the member has joined. Default false.
   */
  readonly joins?: boolean;
  /** The URLs at which other clients can connect, such as `http://127.0.0.1:2379`. Default: none. */
  readonly listenClientUrls?: readonly string[];
  /** The storage engine. Default `sqlite`. `lmdb` needs the package lmdb. */
  readonly engine?: 'sqlite' | 'lmdb' | 'memory' | 'segments';
  /**
   * The replication mode. With `nilext`, `client.set` and `client.remove` can complete in one round trip, provided that
   * every voter has `listenClientUrls`. Default `pipelined`.
   */
  readonly replication?: 'pipelined' | 'vanilla' | 'nilext';
  /** The interval of a leader's heartbeats in milliseconds. Default 100. */
  readonly heartbeatIntervalMs?: number;
  /** How long members wait for a heartbeat before they start an election, in milliseconds. Default 1,000. */
  readonly electionTimeoutMs?: number;
  /**
   * The minimum election timeout, in milliseconds. If the leader's heartbeats have been steady, members may start an
   * election after only this much silence. Set this option only if your program never blocks its event loop for that
   * long. An example value is 400. Without this option, members wait the full `electionTimeoutMs`.
   */
  readonly electionTimeoutMinMs?: number;
  /**
   * This member's priority for leadership: a whole number from -1,000 to 1,000. A leader transfers leadership to a
   * healthy member whose priority is higher than the leader's. Default 0.
   */
  readonly leaderPriority?: number;
  /**
   * The memory limit for requests, responses, queues and caches, in bytes. It must be at least 64 MiB. It does not
   * cover the stored keys and their history. Default: (the container's or machine's memory - 320 MiB) / 4, but at most
   * 1 GiB.
   */
  readonly memoryBudgetBytes?: number;
  /**
   * A request that takes longer than this many milliseconds is logged as a warning, with the time of each stage. 0 turns
   * that off. Default 100.
   */
  readonly slowRequestThresholdMs?: number;
  /**
   * Backs up every change within seconds, to `file:///FOLDER` or `s3://BUCKET/PREFIX`. Give all members the same URL.
   * Further backup options, such as `backup-key-file`, go into `settings`. Without this option, there is no continuous
   * backup.
   */
  readonly backupUrl?: string | URL;
  /**
   * Lets the member start without waiting for its backup, and in three cases that otherwise fail with the code
   * `backup-exists`:
   * - `dataDir` is empty, and `backupUrl` or `settings['backup-dir']` has a backup of this cluster.
   * - `dataDir` was created without a backup, and the backup has an older history. The directory keeps its data.
   * - A restore into `dataDir` did not finish. The files of that restore are then deleted.
   *
   * The option deletes nothing else. Set it for one start only. Default false.
   */
  readonly startEmpty?: boolean;
  /** The user that `client` logs in as, if authentication is on. */
  readonly user?: UserOptions;
  /**
   * The TLS settings with which `client` connects to the `https` client URLs of other members. `client` makes such
   * connections only for one-round-trip writes (see `replication`). Default: the TLS settings that derive from
   * `clusterSecret`. If there is no `clusterSecret` either, `client` trusts Node.js's default CAs, and presents no
   * client certificate.
   */
  readonly clientTls?: TlsOptions<PemSource>;
  /** Other options of `quorate serve` by name, such as `{ 'snapshot-count': 5_000 }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /**
   * Receives the member's log messages. A pino logger gets fields and a message, and applies its own level. Any other
   * logger, such as `console`, gets lines of text at level `info` and above. `settings['log-level']` sets the lowest
   * level for both kinds. Without a logger, messages are dropped, but failures of the continuous backup cause process
   * warnings.
   */
  readonly logger?: Logger | TextLogger;
  /** Cancels `openMember` when aborted. Has no effect after `openMember` has resolved. */
  readonly signal?: AbortSignal;
};

/** The backup that `restoreMember` restores. */
export type RestoreOptions = {
  /**
   * The path of the snapshot to restore. The snapshot can come from `member.saveBackup`, `settings['backup-dir']`,
   * `quorate snapshot save`, or etcd 3.4 to 3.7. If the path is a folder, the newest `*.snapshot` file in that folder
   * is used. Warnings about an etcd snapshot go to `process.emitWarning`.
   */
  readonly file: string;
  /**
   * Raises the restored store's revision by at least this number. A restore raises the revision without it too, so that
   * no fencing token is reused: for a cluster of one member to a number that grows with the clock, and otherwise by
   * 1,000,000,000. That compacts all history. 0 keeps revisions and history, for a move that loses no write. It is
   * required for etcd's data, and for one member whose clock is past 2057.
   */
  readonly bumpRevision?: number;
  /**
   * A bump revokes all granted leases of up to 300 seconds, and so removes ephemeral keys such as locks. Their owners
   * may still be working, so the restore resolves only when the longest of those TTLs has passed. Give `false` only if
   * the old cluster has been down that long. Default: true.
   */
  readonly wait?: boolean;
};

/**
 * The point in time that `restoreMemberAt` restores from a continuous backup. If none of `at`, `revision` and `index`
 * is given, the latest state is restored. The encryption key and the S3 credentials come from the member's `settings`,
 * such as `backup-key-file`.
 */
export type BackupMoment = {
  /** The `backupUrl` of the old cluster. */
  readonly url: string | URL;
  /** Takes the last state that was recorded at or before this time. */
  readonly at?: Date;
  readonly revision?: number;
  /** Takes the state right after the Raft log entry with this index. */
  readonly index?: number;
  /** The id of the cluster to restore, in hexadecimal. Needed if `url` holds the backups of several clusters. */
  readonly cluster?: string;
  /**
   * The name of the backup chain to restore from, if the backup has several. A chain is a snapshot and the unbroken
   * series of changes after it.
   */
  readonly chain?: string;
  /** Raises the restored store's revision by at least this number. See `bumpRevision` in `RestoreOptions`. */
  readonly bumpRevision?: number;
  /** Whether to wait for the owners of revoked locks. See `wait` in `RestoreOptions`. Default: true. */
  readonly wait?: boolean;
};

/** Like `BackupMoment`, but `at` may also be a string. */
export type WantedMoment = Omit<BackupMoment, 'at'> & {
  /** A string is parsed as on the command line, such as `'2026-12-26 14:05'` or `'10m ago'`. */
  readonly at?: Date | string;
};

/** What `restoreMemberAt` has taken from a continuous backup. */
export type RestoredMoment = {
  readonly revision: number;
  /**
   * When the old cluster recorded this state. If the state has no timestamp, this is the time of the closest earlier
   * state that has one.
   */
  readonly time: Date;
  /**
   * The exact point that was restored. Pass it to `restoreMemberAt` to restore another member to the same point.
   * Alternatively, let the other member join with an empty `dataDir`.
   */
  readonly sameMoment: BackupMoment;
};
