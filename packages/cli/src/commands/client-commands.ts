import type { Command } from 'commander';
import type { Invocation } from '../invocation.ts';

/** Declares a command, with its subcommands, on a program. */
export type AddCommand = (program: Command, cli: Invocation) => void;

/**
 * Commands by name, in the order of the help. Each module is loaded only when it is needed, because loading all of them
 * takes longer than most commands run.
 */
export type CommandTable = Readonly<Record<string, () => Promise<AddCommand>>>;

/** The commands that send requests to a cluster. The shell has them, too. */
export const clientCommands: CommandTable = {
  put: async () => (await import('./put.ts')).addPut,
  get: async () => (await import('./get.ts')).addGet,
  del: async () => (await import('./del.ts')).addDel,
  incr: async () => (await import('./incr.ts')).addIncr,
  txn: async () => (await import('./txn.ts')).addTxn,
  watch: async () => (await import('./watch.ts')).addWatch,
  history: async () => (await import('./history.ts')).addHistory,
  export: async () => (await import('./export.ts')).addExport,
  import: async () => (await import('./export.ts')).addImport,
  compact: async () => (await import('./compact.ts')).addCompact,
  defrag: async () => (await import('./defrag.ts')).addDefrag,
  undo: async () => (await import('./undo.ts')).addUndo,
  lease: async () => (await import('./lease.ts')).addLease,
  lock: async () => (await import('./ownership.ts')).addLock,
  elect: async () => (await import('./ownership.ts')).addElect,
  jobs: async () => (await import('./jobs.ts')).addJobs,
  queues: async () => (await import('./queues.ts')).addQueues,
  status: async () => (await import('./status.ts')).addStatus,
  clients: async () => (await import('./clients.ts')).addClients,
  usage: async () => (await import('./usage.ts')).addUsage,
  quota: async () => (await import('./quota.ts')).addQuota,
  member: async () => (await import('./member.ts')).addMember,
  snapshot: async () => (await import('./snapshot.ts')).addSnapshot,
  user: async () => (await import('./user.ts')).addUser,
  role: async () => (await import('./role.ts')).addRole,
  auth: async () => (await import('./auth.ts')).addAuth,
  alarm: async () => (await import('./alarm.ts')).addAlarm,
  'cluster-version': async () => (await import('./cluster-version.ts')).addClusterVersion,
  doctor: async () => (await import('./doctor.ts')).addDoctor,
};

/** Names that these commands have in etcd, Redis and other systems. */
export const aliases: Readonly<Record<string, string>> = {
  set: 'put',
  delete: 'del',
  rm: 'del',
  compaction: 'compact',
  defragment: 'defrag',
};

/** Loads commands, and resolves to a function that declares all of them with their aliases. */
export async function loadCommands(table: CommandTable): Promise<AddCommand> {
  const commands = await Promise.all(Object.values(table).map((load) => load()));
  return (program, cli) => {
    for (const add of commands) add(program, cli);
    for (const [alias, name] of Object.entries(aliases)) {
      program.commands.find((command) => command.name() === name)?.alias(alias);
    }
  };
}
