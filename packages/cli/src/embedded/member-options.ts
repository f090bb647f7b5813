import type { PemSource, TlsOptions, UserOptions } from '@quorate/client';
// Through the server's entry point, the package would carry the declarations of the whole server.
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
   * Lets all processes of this machine open the same `dataDir`. One of them, the host, runs the member, and the others reach it
   * through a socket in that directory. When the host ends, another process takes over, and calls wait for that. The host's
   * options count, but `name` and `members` must be the same in all. Default false: a second process is refused.
   */
  readonly shared?: boolean;
  /** The member's name, which cannot change later. Default: the only name in `members`, else `default`. */
  readonly name?: string;
  /**
   * The `host:port` of every member of the cluster, by name, including this member, which listens there. Without it,
   * the member is alone and does not listen: a durable store for this process, which can later become a cluster.
   *
   * The members talk by TLS with `clusterSecret`, or if `settings` has `peer-cert-file` or `peer-auto-tls`. Otherwise an address that other
   * hosts can reach gives a process warning, unless `settings` has `allow-plaintext`.
   */
  readonly members?: Readonly<Record<string, string>>;
  /**
   * The path or the content of the file from `quorate secret create`. The members then talk by mutual TLS, and join and
   * return by themselves. `name` defaults to this host's entry in `members`. With a path, a rotation needs no restart.
   */
  readonly clusterSecret?: string | Uint8Array;
  /** True if this member was added to a running cluster by `client.addMember`. Harmless at later starts. Default false. */
  readonly joins?: boolean;
  /** The URLs at which other clients can connect, such as `http://127.0.0.1:2379`. Default: none. */
  readonly listenClientUrls?: readonly string[];
  /** Default `sqlite`. `lmdb` needs the package lmdb. */
  readonly engine?: 'sqlite' | 'lmdb' | 'memory' | 'segments';
  /**
   * With `nilext`, `client.set` and `client.remove` can take one round trip, if every voter has `listenClientUrls`. Default
   * `pipelined`.
   */
  readonly replication?: 'pipelined' | 'vanilla' | 'nilext';
  /** The interval of a leader's heartbeats in milliseconds. Default 100. */
  readonly heartbeatIntervalMs?: number;
  /** How long members wait for a heartbeat before they start an election, in milliseconds. Default 1,000. */
  readonly electionTimeoutMs?: number;
  /**
   * Lets members replace a silent leader after as little as this many milliseconds, where its heartbeats have been steady.
   * Set it, to 400 for example, only if your program never blocks its event loop for that long. Default: members wait all
   * of `electionTimeoutMs`.
   */
  readonly electionTimeoutMinMs?: number;
  /** A leader hands over to a healthy member with a higher priority: a whole number from -1,000 to 1,000. Default 0. */
  readonly leaderPriority?: number;
  /**
   * The memory for requests, answers, queues and caches, in bytes, from 64 MiB. The keys take memory besides. Default: a
   * quarter of what the container or the machine has beyond 320 MiB, and at most 1 GiB.
   */
  readonly memoryBudgetBytes?: number;
  /** `logger` is warned of a request that takes more milliseconds, with the time of each stage. 0 turns that off. Default 100. */
  readonly slowRequestThresholdMs?: number;
  /**
   * Backs up every change within seconds, to `file:///FOLDER` or `s3://BUCKET/PREFIX`. Give all members the same. `settings`
   * takes the other options, such as `backup-key-file`. Default: there is no continuous backup.
   */
  readonly backupUrl?: string | URL;
  /**
   * True to begin with an empty store although `backupUrl` or `settings['backup-dir']` has a backup of this cluster. Otherwise such
   * a start fails with the code `backup-exists`. Set it for one start only. It never deletes data. Default false.
   */
  readonly startEmpty?: boolean;
  /** The user for whom `client` makes its calls, if the cluster wants logins. */
  readonly user?: UserOptions;
  /**
   * How `client` connects to the `https` client URLs of the other members, which it does only for one-round-trip writes.
   * Default: it uses `clusterSecret`, or else trusts the CAs that Node.js knows, and has no certificate.
   */
  readonly clientTls?: TlsOptions<PemSource>;
  /** Other options of `quorate serve` by name, such as `{ 'snapshot-count': 5_000 }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /**
   * Receives the member's log messages. A logger of pino gets fields and a message, and has its own level. Any other, such
   * as `console`, gets lines of text from the level `info` on. `settings['log-level']` sets the lowest level for both.
   * Default: messages are dropped, but failures of the continuous backup give process warnings.
   */
  readonly logger?: Logger | TextLogger;
  /** Cancels `openMember` when aborted. Has no effect after it has resolved. */
  readonly signal?: AbortSignal;
};

/** The backup that `restoreMember` restores. */
export type RestoreOptions = {
  /**
   * A file from `member.saveBackup`, `settings['backup-dir']` or `quorate snapshot save`, or a snapshot of etcd 3.4 to 3.7.
   * A folder stands for its newest `*.snapshot`. Warnings about a file of etcd go to `process.emitWarning`.
   */
  readonly file: string;
  /**
   * Raises the revision by this number, and compacts all history. Give more than the number of writes since the backup, so
   * that no revision and no fencing token is given out a second time. Default 0.
   */
  readonly bumpRevision?: number;
};

/**
 * A moment of a continuous backup, for `restoreMemberAt`. Without `at`, `revision` or `index` it is the newest one. The member's
 * `settings` have the key and the access to S3, such as `backup-key-file`.
 */
export type BackupMoment = {
  /** The `backupUrl` of the old cluster. */
  readonly url: string | URL;
  /** Takes the last state that was recorded at or before this time. */
  readonly at?: Date;
  readonly revision?: number;
  /** Takes the state after this log entry. */
  readonly index?: number;
  /** The id of a cluster in hexadecimal, if the backup has several. */
  readonly cluster?: string;
  /** The name of a timeline, if the backup has several. */
  readonly chain?: string;
  /** As in `RestoreOptions`. */
  readonly bumpRevision?: number;
};

/** A `BackupMoment` whose time may be text. */
export type WantedMoment = Omit<BackupMoment, 'at'> & {
  /** Text is read as the command reads it, such as `'2026-12-26 14:05'` or `'10m ago'`. */
  readonly at?: Date | string;
};

/** What `restoreMemberAt` has taken from a continuous backup. */
export type RestoredMoment = {
  readonly revision: number;
  /** When the old cluster recorded this state, or the last one before it. */
  readonly time: Date;
  /** Names the moment exactly, for a restore of further members. They need none: they can join with an empty `dataDir`. */
  readonly sameMoment: BackupMoment;
};
