import { type Command, Option } from 'commander';
import { withAccess } from '../connection/connection.ts';
import type { Invocation } from '../invocation.ts';
import type { MigrateOptions } from '../migrate/migrate-options.ts';

const description = `Moves the data of a running etcd 3.4 to 3.7 to a new cluster of Quorate. It only reads from etcd.

It checks compatibility, saves a snapshot, compares its HashKV with that of etcd, creates a data directory for each new member, and prints the commands that start them. Stop the programs that write before you run it. The output directory appears only when it is complete.

Flags after -- are for the new members: those that etcd has now, or --config-file FILE. They are checked, and become part of the commands.

With --compare it compares two running clusters instead: keys, recent history, leases, users and roles.

The exit code is 1 if a check has failed or the clusters differ, 4 if one cannot be reached, and 0 if there are only warnings.`;

const ofTheMove = ['dryRun', 'outputDir', 'portOffset', 'initialCluster', 'clientUrls'];

/** `quorate migrate` */
export function addMigrate(program: Command, cli: Invocation): void {
  const command = program
    .command('migrate')
    .summary('migrate from etcd to a new cluster')
    .description(description)
    .argument('[flags...]', 'after --: flags of "quorate serve" for the new members')
    .requiredOption('--from <list>', 'the members of etcd: host:port or URLs, separated by commas')
    .option('--dry-run', 'only check, and print the commands')
    .option('--output-dir <dir>', 'the directory to create; must not exist (default: quorate-migration)')
    .option(
      '--initial-cluster <list>',
      'the new members, if they differ from those of etcd: n1=http://10.0.0.1:2380,...',
    )
    .option('--client-urls <list>', 'the URLs for clients of the new members: n1=http://10.0.0.1:2379,...')
    .option('--port-offset <n>', 'add this to the ports taken from etcd, so that both can run side by side')
    .option(
      '--allow-overwrites <prefix>',
      'accept that a running program overwrites these keys after the snapshot; repeatable',
      (prefix: string, before: readonly string[] | undefined) => [...(before ?? []), prefix],
    )
    .option('--json', 'print JSON')
    .optionsGroup('Connection:')
    .option('--timeout <duration>', 'give up a request after this time (default: 1m)');
  withAccess(command)
    .optionsGroup('Comparison (a certificate or login that is not given is that of --from):')
    .addOption(
      new Option('--compare <list>', 'compare with the members of this cluster').conflicts(ofTheMove),
    )
    .option('--revision <n>', 'the revision of the snapshot (default: the lower one of both clusters)')
    .option('--cluster-secret-file <file>', 'the secret of that cluster, instead of certificates')
    .option('--compare-cacert <file>', 'like --cacert')
    .option('--compare-cert <file>', 'like --cert')
    .option('--compare-key <file>', 'like --key')
    .option('--compare-server-name <name>', 'like --server-name')
    .option('--compare-insecure-skip-tls-verify', 'like --insecure-skip-tls-verify')
    .option('--compare-user <name>', 'like --user')
    .option('--compare-password-file <file>', 'like --password-file')
    .action(async (flags: string[], options: MigrateOptions) => {
      // It loads the server, so it is imported only when the command runs.
      const { runMigrate } = await import('../migrate/run-migrate.ts');
      await runMigrate(flags, options, cli);
    });
}
